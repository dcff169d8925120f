/** A prune leaves the ConfigMaps that pods and revisions need, with the real command, API and controllers. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { referencesOf } from "#api/pod-references.ts";
import { findNeededValues } from "#api/requests/find-needed-values.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { openSourceFleet } from "#test/support/source-fleet.ts";

const labels = { app: "till" };
const configMap = (name: string) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, labels } });
const podSpec = (name: string) => ({
  containers: [{ name: "main", image: "till:1", envFrom: [{ configMapRef: { name } }] }],
});

function workload(kind: string, config: string, annotations: object = {}): object {
  const template = { metadata: { labels }, spec: podSpec(config) };
  const spec = { selector: { matchLabels: labels }, template, ...(kind === "StatefulSet" && { serviceName: "till" }) };
  return { apiVersion: "apps/v1", kind, metadata: { name: "till", labels, annotations }, spec };
}

describe("bramble apply --prune", () => {
  let fleet: SmallFleet;
  let home: string;
  beforeEach(async () => {
    fleet = await SmallFleet.start(["b1"]);
    home = mkdtempSync(join(tmpdir(), "bramble-prune-"));
    await fleet.pass(500);
  });
  afterEach(async () => {
    await fleet.stop();
    rmSync(home, { recursive: true });
  });

  async function bramble(line: string): Promise<string> {
    const connect = async () => connectionTo(fleet.test.api.asTransport(administrator));
    const { code, out, err } = await brambleCommand(line, { actions: { connect }, meanwhile: () => fleet.pass(200) });
    expect(code, err).toBe(0);
    return out + err;
  }

  function apply(items: readonly object[], flags = ""): Promise<string> {
    writeFileSync(join(home, "all.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return bramble(`apply -f ${home} --prune -l app=till ${flags}`);
  }

  const runsWith = (config: string) =>
    fleet.until(`the pod runs with ${config}`, async () => {
      const { items } = await fleet.client.list(podResource);
      const uses = items.map((pod) => isPodReady(pod) && referencesOf(pod).some(({ name }) => name === config));
      return uses.length === 1 && uses[0] === true;
    });
  const configMaps = async () =>
    (await fleet.client.list(configMapResource, { labelSelector: "app=till" })).items.map(
      ({ metadata }) => metadata.name,
    );

  it.each(["DaemonSet", "Deployment", "StatefulSet"])(
    "keeps what the undo of a %s needs, and no more",
    async (kind) => {
      const shown = `${kind.toLowerCase()}/till`;
      const version = (config: string) => [configMap(config), workload(kind, config)];
      await apply(version("one"));
      await runsWith("one");
      expect(await apply(version("two"))).toContain(
        `configmap/one stays for an undo of ${shown}: a later apply prunes it`,
      );
      await runsWith("two");
      await apply(version("two"));
      expect(await configMaps()).toEqual(["one", "two"]);

      expect(await apply(version("three"), "--dry-run=server")).toContain("configmap/one pruned (server dry run)");
      expect(await apply(version("three"))).toContain("configmap/one pruned");
      await runsWith("three");
      await bramble(`rollout undo ${shown}`);
      await runsWith("two");
      expect(await configMaps()).toEqual(["three", "two"]);

      await apply([configMap("other")]);
      expect(await configMaps()).toEqual(["other"]);
    },
  );

  it("keeps the variants of a ConfigMap that stays, but not those of one that is still applied", async () => {
    const variant = (base: string) => {
      const annotations = { "bramble.io/nodes": "kubernetes.io/hostname=b1" };
      const metadata = { name: `${base}-b1`, labels: { ...labels, "bramble.io/variant-of": base }, annotations };
      return { ...configMap(base), metadata };
    };
    await apply([configMap("one"), variant("one"), workload("DaemonSet", "one")]);
    await runsWith("one");
    expect(await apply([configMap("two"), variant("two"), workload("DaemonSet", "two")])).toContain(
      "configmap/one-b1 stays for an undo of daemonset/till",
    );
    await runsWith("two");
    await apply([configMap("two"), workload("DaemonSet", "two")]);
    expect(await configMaps()).toEqual(["one", "one-b1", "two"]);
  });

  it("keeps what a pod on an offline board uses, however old its revision is", async () => {
    const version = (config: string) => [configMap(config), workload("DaemonSet", config)];
    await apply(version("one"));
    await runsWith("one");
    fleet.boards.get("b1")?.cable.unplug();
    await fleet.pass(20_000);
    await apply(version("two"));
    await fleet.pass(500);
    expect(await apply(version("three"))).toContain("configmap/one stays for the pod till-");
    fleet.boards.get("b1")?.cable.plugInto(fleet.socket);
    await runsWith("three");
    expect(await apply(version("three"))).toContain("configmap/one pruned");
  });

  it("keeps the values of a pinned revision that no pod runs", async () => {
    const version = (config: string) => [configMap(config), workload("DaemonSet", config)];
    await apply(version("one"));
    await runsWith("one");
    const [first] = (await fleet.client.list(podResource)).items;
    await apply(version("two"));
    await runsWith("two");
    fleet.boards.get("b1")?.cable.unplug();
    await fleet.pass(20_000);
    const pins = JSON.stringify([{ boards: ["b1"], version: first && versionOfPod(first) }]);
    const patch = { metadata: { annotations: { [pinnedBoards.key]: pins } } };
    await fleet.client.mergePatch(daemonSetResource, { namespace: "default", name: "till" }, patch);
    expect(await apply(version("three"))).toContain("configmap/one stays for revision 1 of daemonset/till");
  });

  it("keeps the values of the last good version while others are tried", async () => {
    const goesBack = { "bramble.io/auto-rollback": "true" };
    const version = (config: string) => [configMap(config), workload("DaemonSet", config, goesBack)];
    await apply(version("one"));
    await runsWith("one");
    await fleet.pass(60_000);
    fleet.boards.get("b1")?.cable.unplug();
    await apply(version("two"));
    await fleet.pass(500);
    expect(await apply(version("three"))).toContain("configmap/one stays for revision 1 of daemonset/till");
  });
});

it("a source keeps a ConfigMap for a pod, says so, and prunes it in a later round", async () => {
  using fleet = await openSourceFleet();
  await fleet.addSource({ folder: fleet.home });
  changeFiles(fleet.home, { "config.json": JSON.stringify(configMap("one")) });
  await fleet.round();
  await fleet.create("/api/v1/namespaces/default/pods", { metadata: { name: "old" }, spec: podSpec("one") });
  changeFiles(fleet.home, { "config.json": JSON.stringify(configMap("two")) });
  expect(await fleet.round()).toMatch(/^Synced: .* 1 object$/);
  await fleet.round();
  expect(Object.keys(await fleet.values())).toEqual(["one", "two"]);
  expect(await fleet.events()).toContain(
    "NotPrunedYet: ConfigMap one has left the manifests, and stays for the pod old",
  );
  await fleet.api.send("DELETE", "/api/v1/namespaces/default/pods/old");
  await fleet.round();
  expect(Object.keys(await fleet.values())).toEqual(["two"]);
});

it("keeps a ConfigMap whose users cannot be listed", async () => {
  const refuse = () => Promise.reject(ApiError.forbidden(podResource, "", "no role allows it"));
  const leftover = { ...configMap("one"), metadata: { name: "one", namespace: "shop" } };
  expect((await findNeededValues(refuse, [leftover])).get(leftover)).toContain("may list the pods");
});
