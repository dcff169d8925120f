/** Values and builds in revisions, with a real voter, its controllers, and simulated boards. */

import { afterEach, describe, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { AnyResource } from "#api/resource.ts";
import { imagePinName } from "#api/rules/images/pod-images.ts";
import { revisionsOf } from "#api/rules/workload-revisions.ts";
import { namespaceManifests } from "#capabilities/backups/leader/namespace-objects.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { secretHolding } from "#capabilities/theft/contract/holding.ts";
import { stampedValueHoldings } from "#capabilities/theft/contract/holdings/variant-holdings.ts";
import { theftRecord, toExposure } from "#capabilities/theft/contract/theft-record.ts";
import { RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";

let fleet: RolloutFleet;
/** The boards on which a pod has started with each value of MODE. */
let reached: Map<string, Set<string>>;
afterEach(() => fleet.small.stop());

const home = "/api/v1/namespaces/default";
const restarts = { "bramble.io/restart-on-change": "true" };
const careful = { ...restarts, "bramble.io/rollout-policy": "careful" };
const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 1 };
const all = (mode: string) => [mode, mode, mode, mode];
const crashed = { name: "main", image: "", imageID: "", ready: false, restartCount: 2 };
const crashState = {
  state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
  lastState: { terminated: { exitCode: 3 } },
};
const container = {
  name: "main",
  image: "v1",
  envFrom: [{ configMapRef: { name: "sensor" } }, { configMapRef: { name: "extra", optional: true } }],
};
const volumes = [
  { name: "db", projected: { sources: [{ secret: { name: "db", items: [{ key: "password", path: "p" }] } }] } },
];
const template = { metadata: { labels: { app: "web" } }, spec: { containers: [container], volumes } };

async function send(method: "POST" | "PATCH" | "DELETE", path: string, body?: object, type = "merge-patch") {
  const reply = await fleet.small.test.send(
    method,
    path,
    body,
    method === "PATCH" ? `application/${type}+json` : undefined,
  );
  expect(reply.status, JSON.stringify(reply.body)).toBeLessThan(300);
}

const setMode = (MODE: string) => send("PATCH", `${home}/configmaps/sensor`, { data: { MODE } });
const setPassword = (password: string) => send("PATCH", `${home}/secrets/db`, { stringData: { password } });
const readAnnotations = async () => (await fleet.small.client.get(fleet.resource, web)).metadata.annotations ?? {};
const listUids = async () => (await fleet.pods()).map(({ metadata }) => metadata.uid).sort();
const findRevisionResource = (): AnyResource =>
  fleet.resource.kind === "Deployment" ? replicaSetResource : controllerRevisionResource;
const listRevisions = async () => (await fleet.small.client.list(findRevisionResource())).items;
const listCopies = async (resource: AnyResource) =>
  (await fleet.small.client.list(resource)).items.filter(({ metadata }) => metadata.name.includes(".kept-"));

/** Reads the values from the board's slice, under the names that its own copy of the pod has. */
function readOnBoard({ metadata, spec }: Pod) {
  const slice = fleet.small.boards.get(spec.nodeName ?? "")?.slice;
  const sent = podSchema.safeParse(slice?.get(`Pod default/${metadata.name}`)).data?.spec;
  const read = (kind: string, name: string | undefined) => Object(slice?.get(`${kind} default/${name}`)?.["data"]);
  const [sensor, extra] = (sent?.containers[0]?.envFrom ?? []).map((from) =>
    read("ConfigMap", from.configMapRef?.name),
  );
  const secret = read("Secret", sent?.volumes?.[0]?.projected?.sources?.[0]?.secret?.name);
  return { mode: `${extra?.MODE ?? sensor?.MODE}`, password: atob(secret.password ?? "") };
}

const listModes = async () => (await fleet.pods()).map((pod) => readOnBoard(pod).mode).sort();
const runs = (modes: readonly string[]) =>
  fleet.small.until(`it runs ${modes}`, async () => `${await listModes()}` === `${modes}`);

/** A pod crashes if its MODE is `bad`. */
async function start(kind: "DaemonSet" | "Deployment" | "StatefulSet", annotations: Record<string, string>, spec = {}) {
  fleet = await RolloutFleet.start(kind);
  reached = new Map();
  for (const [name, board] of fleet.small.boards) {
    const { statusOf } = board;
    board.statusOf = (object) => {
      const { mode } = readOnBoard(podSchema.parse(object));
      reached.set(mode, (reached.get(mode) ?? new Set<string>()).add(name));
      return mode === "bad" ? { containerStatuses: [{ ...crashed, ...crashState }] } : statusOf?.(object);
    };
  }
  const first = kind === "StatefulSet" ? { name: "canary", count: 1, waitSeconds: 1 } : canary;
  await fleet.setPolicy({ deadlineSeconds: 3, stages: [first, { name: "rest", approval: true }] });
  await send("POST", `${home}/configmaps`, { metadata: { name: "sensor" }, data: { MODE: "one" } });
  await send("POST", `${home}/secrets`, { metadata: { name: "db" }, stringData: { password: "first", unused: "x" } });
  await fleet.create(annotations, "v1", { template, ...spec });
  if (annotations !== restarts) await fleet.is("Complete");
}

async function approve(): Promise<void> {
  await fleet.small.until("it asks for approval", async () => (await fleet.status())?.approval !== undefined);
  await fleet.patch({ metadata: { annotations: { "bramble.io/rollout-approved": (await fleet.status())?.approval } } });
  await fleet.is("Complete");
}

it("names the user as the author of a revision with a new template and new values", async () => {
  await start("Deployment", careful);
  await setMode("two");
  await fleet.patch({ spec: { template: { metadata: { annotations: { "bramble.io/content": "2" } } } } });
  await runs(["one", "one", "one", "two"]);
  expect(await readAnnotations()).toHaveProperty(["bramble.io/changed-by"], "admin");
});

describe.each(["DaemonSet", "Deployment", "StatefulSet"] as const)("a %s", (kind) => {
  it("tries a value on the canary alone, returns from it, and says that it differs", async () => {
    await start(kind, careful);
    await setMode("bad");
    await fleet.is("Undone");
    expect(await listModes()).toEqual(all("one"));
    expect(reached.get("bad")?.size).toBe(1);
    expect((await fleet.small.client.get(configMapResource, { ...web, name: "sensor" })).data).toEqual({ MODE: "bad" });
    await fleet.small.pass(2_500);
    expect(await readAnnotations()).toMatchObject({
      "bramble.io/undone": expect.stringContaining("the last update was undone, because revision 2 failed"),
      "bramble.io/values-differ": expect.stringMatching(
        /^the pods run earlier values \(configmap\/sensor: MODE\).*: correct the present values/,
      ),
    });
    // A restore has no revisions, so it must bring the values that run.
    const paths = [`/apis/apps/v1/namespaces/default/${kind.toLowerCase()}s`, `${home}/configmaps`, `${home}/secrets`];
    const lists = [...paths, "/apis/bramble.io/v1/namespaces/default/rolloutstates"].map((path) =>
      fleet.small.test.get(path),
    );
    const objects = (await Promise.all(lists)).flatMap(({ body }) => body.items);
    const restored = namespaceManifests(objects, "default", { schedule: "all", backup: "1" });
    expect(restored.filter(({ metadata }) => metadata.name === "sensor")).toMatchObject([{ data: { MODE: "one" } }]);
    // A key that the workload does not read leaves the undo alone, and a deleted pod returns with the stamped values.
    const { attempt } = (await fleet.status()) ?? {};
    await send("PATCH", `${home}/secrets/db`, { stringData: { unused: "y" } });
    for (const pod of await fleet.pods()) await fleet.small.client.remove(podResource, pod, {});
    await fleet.small.pass(2_500);
    await runs(all("one"));
    expect(await fleet.status()).toMatchObject({ attempt, phase: "Undone" });
    await setMode("two");
    await runs(["one", "one", "one", "two"]);
    await approve();
    expect(await listModes()).toEqual(all("two"));
    expect(await readAnnotations()).not.toHaveProperty(["bramble.io/values-differ"]);
  });

  it("returns to a Secret that was deleted when a user undoes, and removes copies with their revisions", async () => {
    await start(kind, careful, { revisionHistoryLimit: 1 });
    const listPasswords = async () => (await fleet.pods()).map((pod) => readOnBoard(pod).password);
    await setPassword("second");
    await approve();
    const changes = (await listRevisions()).flatMap(
      ({ metadata }) => metadata.annotations?.["bramble.io/changed-values"] ?? [],
    );
    expect(changes).toEqual(["secret/db: password"]);
    await send("DELETE", `${home}/secrets/db`);
    await fleet.small.pass(2_500);
    expect((await readAnnotations())["bramble.io/values-differ"]).toContain("Secret db does not exist");
    expect(await listPasswords()).toEqual(all("second"));
    const { uid = "" } = (await fleet.small.client.get(fleet.resource, web)).metadata;
    const [earlier] = revisionsOf(
      kind === "Deployment" ? "replicasets" : "controllerrevisions",
      await listRevisions(),
      uid,
    );
    await send(
      "PATCH",
      `/apis/apps/v1/namespaces/default/${fleet.resource.plural}/web`,
      Object(earlier?.data),
      "strategic-merge-patch",
    );
    await approve();
    expect(await listPasswords()).toEqual(all("first"));
    await send("POST", `${home}/secrets`, { metadata: { name: "db" }, stringData: { password: "third" } });
    await approve();
    await setPassword("fourth");
    await approve();
    await fleet.small.pass(1_000);
    const passwords = (await listCopies(secretResource)).map((copy) => atob(Object(copy).data.password));
    expect(passwords).toContain("fourth");
    expect(passwords).not.toContain("second");
  });

  it("restarts nothing when its values begin and cease to be stamped", async () => {
    await start(kind, restarts);
    const before = await listUids();
    expect(await listCopies(configMapResource)).toEqual([]);
    await fleet.patch({ metadata: { annotations: careful } });
    await fleet.is("Complete");
    expect(await listCopies(configMapResource)).toHaveLength(1);
    await fleet.patch({ metadata: { annotations: { "bramble.io/rollout-policy": null } } });
    await fleet.small.pass(2_500);
    expect(await listCopies(configMapResource)).toEqual([]);
    expect(await listUids()).toEqual(before);
    expect(await listRevisions()).toHaveLength(1);
    await setMode("two");
    await runs(all("two"));
  });
});

it.each(["bramble.io/restart-on-change", "bramble.io/auto-rollback"])(
  "keeps the copies while the value of %s is misspelt",
  async (key) => {
    await start("DaemonSet", restarts);
    await fleet.patch({ metadata: { annotations: { "bramble.io/auto-rollback": "true" } } });
    await fleet.small.pass(2_500);
    const copies = await listCopies(configMapResource);
    await fleet.patch({ metadata: { annotations: { [key]: "ture" } } });
    await fleet.small.pass(2_500);
    expect(copies).toHaveLength(1);
    expect(await listCopies(configMapResource)).toEqual(copies);
  },
);

it("follows a value that changes again in mid-rollout, also an optional object, and back", async () => {
  await start("DaemonSet", careful);
  const others = (await fleet.pods()).filter(({ spec }) => spec.nodeName !== "b3").map(({ metadata }) => metadata.uid);
  await setMode("two");
  await runs(["one", "one", "one", "two"]);
  await send("POST", `${home}/configmaps`, { metadata: { name: "extra" }, data: { MODE: "three" } });
  await runs(["one", "one", "one", "three"]);
  await send("DELETE", `${home}/configmaps/extra`);
  await setMode("one");
  await runs(all("one"));
  await fleet.is("Complete");
  expect(await listUids()).toEqual(expect.arrayContaining(others));
});

it("undoes one of two workloads that share a ConfigMap, and tries again with its next template", async () => {
  await start("DaemonSet", careful);
  const labels = { app: "other" };
  const spec = { selector: { matchLabels: labels }, template: { ...template, metadata: { labels } } };
  const metadata = { name: "other", annotations: { ...restarts, "bramble.io/auto-rollback": "true" } };
  for (const board of fleet.small.boards.values()) {
    const { statusOf } = board;
    board.statusOf = (object) => (object.metadata.name.startsWith("other") ? undefined : statusOf?.(object));
  }
  await send("POST", "/apis/apps/v1/namespaces/default/daemonsets", { metadata, spec });
  await runs([...all("one"), ...all("one")]);
  await setMode("bad");
  await fleet.is("Undone");
  await runs([...all("bad"), ...all("one")]);
  await fleet.patch({ spec: { template: { metadata: { annotations: { restarted: "1" } } } } });
  await fleet.says("revision 4 failed");
  expect(reached.get("bad")).toEqual(new Set(["b3"]));
});

it("does not say undone while the earlier version is not Ready", async () => {
  await start("Deployment", careful, { strategy: { type: "Recreate" } });
  const working = Array.from(fleet.small.boards.values(), (board) => ({ board, statusOf: board.statusOf }));
  for (const { board } of working) board.statusOf = () => ({ containerStatuses: [{ ...crashed, ...crashState }] });
  await setMode("two");
  await fleet.says("the earlier version is not Ready");
  await fleet.small.pass(8_000);
  expect(await fleet.status()).toMatchObject({ phase: "Progressing" });
  expect((await readAnnotations())["bramble.io/undone"]).toContain("is being undone");
  expect(await fleet.events("RolledBack")).toEqual([]);
  for (const { board, statusOf } of working) board.statusOf = statusOf;
  for (const pod of await fleet.pods()) await fleet.small.client.remove(podResource, pod, {});
  await fleet.is("Undone");
});

/** Lets the pods start with a build, and then removes its ImagePin, as when it has expired. */
async function runWithExpiringPin() {
  await start("Deployment", careful, { strategy: { type: "Recreate" } });
  const { client } = fleet.small;
  const [pod] = await fleet.pods();
  if (pod === undefined) throw new Error("no pod");
  const name = imagePinName(pod, { image: "v1", policy: "Always" }, "pulled");
  const build = {
    image: "docker.io/library/v1:latest",
    origin: "pulled",
    digest: `sha256:${"1".repeat(64)}`,
    size: 1,
  } as const;
  const pin = { apiVersion: "bramble.io/v1", kind: "ImagePin", metadata: { ...web, name } } as const;
  await client.create(imagePinResource, { ...pin, spec: { ...build, podUID: pod.metadata.uid } });
  const started = { ...crashed, restartCount: 0, ready: true, containerID: "docker://1", state: { running: {} } };
  await client.mergePatchStatus(podResource, pod.metadata, { status: { containerStatuses: [started] } });
  await fleet.small.pass(500);
  await client.delete(imagePinResource, pin.metadata, {});
  return { build, readPin: async () => (await client.get(imagePinResource, pin.metadata)).spec };
}

it("puts the build of the good revision back, after its pin has expired", async () => {
  const { build, readPin } = await runWithExpiringPin();
  await setMode("bad");
  await fleet.is("Undone");
  expect(await readPin()).toMatchObject(build);
});

it("puts that build back when a user undoes a version that is still on trial", async () => {
  const { build, readPin } = await runWithExpiringPin();
  const setContainer = (image: string) =>
    fleet.patch({ spec: { template: { spec: { containers: [{ ...container, image }] } } } });
  await setContainer("unready");
  await fleet.runs(all("unready"));
  await setContainer("v1");
  await fleet.runs(all("v1"));
  expect(await readPin()).toMatchObject(build);
});

it("takes a corrected manifest by server-side apply after an undo, without a conflict", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  const apply = (image: string, env: readonly object[]) => {
    const metadata = { ...web, annotations: { "bramble.io/auto-rollback": "true" } };
    const pod = { metadata: template.metadata, spec: { containers: [{ name: "main", image, env }] } };
    const spec = { selector: { matchLabels: { app: "web" } }, template: pod };
    const manifest = { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec };
    const path = "/apis/apps/v1/namespaces/default/daemonsets/web?fieldManager=bramble";
    return fleet.small.test.send("PATCH", path, manifest, "application/apply-patch+yaml");
  };
  const room = { name: "ROOM", value: "shed" };
  await apply("v1", [room, { name: "OLD", value: "1" }]);
  await fleet.runs(all("v1"));
  await fleet.small.pass(2_000);
  await apply("crashes", [room]);
  await fleet.is("Undone");
  const { body } = await apply("v2", [room]);
  expect(body).toMatchObject({ spec: { template: { spec: { containers: [{ image: "v2", env: [room] }] } } } });
});

describe("a value that was stolen with a board", () => {
  const listPasswords = async () => (await fleet.pods()).map((pod) => readOnBoard(pod).password);
  const holding = secretHolding("default", "db", "a Secret of its pods");
  const recordTheft = async () => {
    const secret = await fleet.small.client.get(secretResource, { ...web, name: "db" });
    const exposure = toExposure(holding, { secret: () => secret, rootCa: undefined, schedules: [] });
    await fleet.small.client.create(secretResource, theftRecord("van", [exposure]));
  };

  it("is listed if only an earlier revision keeps it", async () => {
    await start("DaemonSet", careful);
    await setPassword("second");
    await fleet.says("approv");
    const found = await stampedValueHoldings.find({
      name: "b1",
      node: undefined,
      holdings: [holding],
      list: async (resource) => (await fleet.small.client.list(resource)).items,
    });
    expect(found).toMatchObject([{ what: "earlier values of db", digests: { password: expect.any(String) } }]);
    expect(found[0]?.advice).toMatch(/end them there: password\.$/);
  });

  it.each(["Deployment", "DaemonSet"] as const)("does not return when a user undoes a %s", async (kind) => {
    await start(kind, careful);
    await recordTheft();
    await setPassword("second");
    await fleet.patch({ spec: { template: { spec: { containers: [{ ...container, image: "v2" }] } } } });
    await approve();
    const started = new Set<string>();
    for (const board of fleet.small.boards.values())
      board.statusOf = (object) => void started.add(readOnBoard(podSchema.parse(object)).password);
    const { uid = "" } = (await fleet.small.client.get(fleet.resource, web)).metadata;
    const [first] = revisionsOf(
      kind === "Deployment" ? "replicasets" : "controllerrevisions",
      await listRevisions(),
      uid,
    );
    const path = `/apis/apps/v1/namespaces/default/${fleet.resource.plural}/web`;
    await send("PATCH", path, Object(first?.data), "strategic-merge-patch");
    await approve();
    expect(await fleet.images()).toEqual(all("v1"));
    expect(await listPasswords()).toEqual(all("second"));
    expect(started).not.toContain("first");
    expect(await fleet.events("StolenValues")).toEqual([expect.stringContaining("the stolen board van had")]);
  });

  it("does not return when its successor fails", async () => {
    await start("Deployment", careful, { strategy: { type: "Recreate" } });
    await recordTheft();
    await setPassword("second");
    await setMode("bad");
    await fleet.says("the fleet does not go back, because the stolen board van had");
    await fleet.small.pass(2_500);
    expect(await fleet.status()).toMatchObject({ phase: "Stopped" });
    expect(await listPasswords()).toEqual(all("second"));
  });

  it("leaves the automatic undo alone until it is replaced", async () => {
    await start("Deployment", careful);
    await recordTheft();
    await setMode("bad");
    await fleet.is("Undone");
  });
});

it("keeps its stamp when `kubectl replace` sends the manifest again", async () => {
  await start("DaemonSet", careful);
  await setMode("two");
  await runs(["one", "one", "one", "two"]);
  const { metadata, spec } = Object(await fleet.small.client.get(fleet.resource, web));
  const path = "/apis/apps/v1/namespaces/default/daemonsets/web?fieldManager=kubectl-replace";
  const reply = await fleet.small.test.send("PUT", path, { metadata, spec: { ...spec, template } });
  expect(reply.body).toMatchObject({ spec: { template: { metadata: spec.template.metadata } } });
});

it("gives a copied workload its own copies and the current values", async () => {
  await start("DaemonSet", careful);
  await setMode("two");
  await approve();
  const { metadata } = Object(await fleet.small.client.get(fleet.resource, web)).spec.template;
  const labels = { app: "other" };
  const spec = { selector: { matchLabels: labels }, template: { ...template, metadata: { ...metadata, labels } } };
  const other = { metadata: { name: "other", annotations: careful }, spec };
  await send("POST", "/apis/apps/v1/namespaces/default/daemonsets", other);
  await runs([...all("two"), ...all("two")]);
  await fleet.small.pass(2_500);
  const owners = (await listCopies(configMapResource)).map((copy) => copy.metadata.ownerReferences?.[0]?.name);
  expect(owners).toContain("other");
});

describe("keeping that is turned off", () => {
  const annotate = (annotations: object) => fleet.patch({ metadata: { annotations } });

  it("and on again in a rollout leaves no pod with a deleted copy", async () => {
    await start("DaemonSet", careful);
    await setMode("two");
    await approve();
    await setMode("three");
    await runs(["three", "two", "two", "two"]);
    await annotate({ "bramble.io/restart-on-change": null });
    await fleet.small.until("no copy is left", async () => (await listCopies(configMapResource)).length === 0);
    await annotate(restarts);
    await fleet.small.pass(2_500);
    expect(await listModes()).toEqual(all("three"));
  });

  it("also releases a pod that the leader sees late", async () => {
    await start("DaemonSet", careful);
    const [pod] = await fleet.pods();
    if (pod === undefined) throw new Error("there is no pod");
    const { annotations } = pod.metadata;
    await annotate({ "bramble.io/restart-on-change": null, "bramble.io/rollout-policy": null });
    await fleet.small.pass(300);
    await fleet.small.client.mergePatch(podResource, pod.metadata, { metadata: { annotations } });
    await fleet.small.pass(2_000);
    expect([await listModes(), await listCopies(configMapResource)]).toEqual([all("one"), []]);
  });
});

describe("a quota that refuses copies", () => {
  const setQuota = (hard: object) =>
    send("POST", `${home}/resourcequotas`, { metadata: { name: "few" }, spec: { hard } });
  const waitForRefusal = () =>
    fleet.small.until("it reports the quota", async () =>
      /cannot be kept.*quota/.test((await readAnnotations())["bramble.io/values-differ"] ?? ""),
    );

  it("does not stop a workload that has never had any, as after an upgrade", async () => {
    await start("DaemonSet", restarts);
    await setQuota({ secrets: "1" });
    await fleet.small.pass(500);
    await fleet.patch({ metadata: { annotations: { "bramble.io/auto-rollback": "true" } } });
    await waitForRefusal();
    await fleet.patch({ spec: { template: { spec: { containers: [{ ...container, image: "v2" }] } } } });
    await fleet.runs(all("v2"));
  });

  it("leaves the pods their values, and is not filled by refused attempts", async () => {
    await start("DaemonSet", careful);
    await setQuota({ secrets: "2" });
    await fleet.small.pass(500);
    await setPassword("second");
    await setMode("two");
    await waitForRefusal();
    await setMode("three");
    await fleet.small.pass(1_500);
    expect(await listModes()).toEqual(all("one"));
    expect((await listCopies(configMapResource)).map((copy) => Object(copy).data.MODE).sort()).toEqual([
      "one",
      "three",
    ]);
  });
});
