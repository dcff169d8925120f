/** The leader's looks and updates, with a real API, real rollouts and the real registry client. */

import { describe, expect, it } from "vitest";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { formatTime } from "#api/meta/time.ts";
import { loadedImageName, namespacePinName } from "#api/rules/images/pod-images.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { UpdateFleet } from "#test/support/capabilities/updates/leader/update-fleet.ts";
import { listImages } from "../contract/workload-images.ts";

async function startWith(tag: string, annotations: Readonly<Record<string, string>>): Promise<UpdateFleet> {
  const fleet = await UpdateFleet.start();
  const digest = await fleet.push(tag);
  const image = fleet.nameImage(tag);
  await fleet.rollouts.create(annotations, image);
  const metadata = { name: namespacePinName(image), namespace: "default" };
  const spec = { image, origin: "pulled", digest, size: 1 } as const;
  await fleet.client.create(imagePinResource, { apiVersion: "bramble.io/v1", kind: "ImagePin", metadata, spec });
  return fleet;
}

const waitForImage = (fleet: UpdateFleet, image: string) =>
  fleet.waitUntil(async () => (await fleet.rollouts.images()).filter((each) => each === image).length === 4);

const setMode = (fleet: UpdateFleet, mode: string) =>
  fleet.rollouts.patch({ metadata: { annotations: { "bramble.io/updates": mode } } });

/** Applies the workload's manifest on the server's side, as `bramble apply` does. */
function applyManifest({ client }: UpdateFleet, image: string, fieldManager = "bramble") {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image }] } };
  const spec = { selector: { matchLabels: labels }, template };
  return client.transport.request({
    method: "PATCH",
    path: "/apis/apps/v1/namespaces/default/daemonsets/web",
    contentType: "application/apply-patch+yaml",
    query: { fieldManager },
    body: { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "web" }, spec },
  });
}

describe("image updates", { timeout: 180_000 }, () => {
  it("take a patch release, undo a broken one for good, and only report the others", async () => {
    await using fleet = await startWith("1.9.9", { "bramble.io/updates": "patch" });
    const good = `${fleet.nameImage("1.9.10")}@${await fleet.push("1.9.10")}`;
    await fleet.push("1.9.11", "only for one", ["amd64"]);
    for (const tag of ["1.10.0", "2.0.0", "1.9.12-rc1", "1.10", "latest"]) await fleet.push(tag);
    await fleet.lookNow();
    await waitForImage(fleet, good);

    fleet.broken.add(await fleet.push("1.9.12"));
    await fleet.lookNow();
    await fleet.waitUntil(async () => (await fleet.rollouts.status())?.phase === "Undone");
    await fleet.changeLeader();
    await fleet.lookNow();
    expect(await fleet.listNewer()).toEqual(["2.0.0 Available", "1.10.0 Available", "1.9.12 Undone", "1.9.11 NoBuild"]);
    expect(await fleet.readImage()).toBe(good);
    expect(await fleet.rollouts.events("RolledBack")).toHaveLength(1);

    await setMode(fleet, "off");
    await fleet.waitUntil(async () => (await fleet.readContainer())?.newer === undefined);
    await fleet.changeLeader();
    await setMode(fleet, "patch");
    await fleet.lookNow();
    expect(await fleet.listNewer()).toContain("1.9.12 Undone");
    expect(await fleet.readImage()).toBe(good);
  });

  it("stop at a policy's canary and are undone, also while the first version is on trial", async () => {
    await using fleet = await UpdateFleet.start();
    const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 3_600 };
    await fleet.rollouts.setPolicy({ stages: [canary, { name: "rest" }], deadlineSeconds: 3_600 });
    await fleet.push("1.0.0");
    const first = fleet.nameImage("1.0.0");
    await fleet.rollouts.create({ "bramble.io/updates": "patch", "bramble.io/rollout-policy": "careful" }, first);
    await fleet.lookNow();
    expect(await fleet.rollouts.status()).toSatisfy(({ phase, good }) => phase === "Progressing" && !good);
    fleet.broken.add(await fleet.push("1.0.1"));
    await fleet.lookNow();
    await fleet.waitUntil(async () => (await fleet.rollouts.status())?.phase === "Undone");
    await waitForImage(fleet, first);
    expect((await fleet.rollouts.status())?.failures).toMatchObject([{ member: "b3" }]);
    expect(await fleet.readImage()).toBe(first);
  });

  it("wait while a first version is Ready only between crashes", async () => {
    await using fleet = await UpdateFleet.start();
    const main = { name: "main", image: "", imageID: "", ready: true, restartCount: 1, state: { running: {} } };
    const conditions = [{ type: "Ready", status: "True" as const }];
    for (const board of fleet.rollouts.small.boards.values())
      board.statusOf = () => ({ conditions, containerStatuses: [main] });
    await fleet.rollouts.setPolicy({ stages: [{ name: "all", waitSeconds: 3_600 }], deadlineSeconds: 3_600 });
    for (const tag of ["1.0.0", "1.0.1"]) await fleet.push(tag);
    const first = fleet.nameImage("1.0.0");
    await fleet.rollouts.create({ "bramble.io/updates": "patch", "bramble.io/rollout-policy": "careful" }, first);
    await fleet.lookNow();
    await fleet.lookNow();
    expect(await fleet.readImage()).toBe(first);
    expect((await fleet.readContainer())?.newer).toMatchObject([{ message: "the current rollout must end first" }]);
  });

  it("ask no registry about a loaded image, whether its tag or its digest names it", async () => {
    await using fleet = await startWith("1.0.0", {});
    const image = fleet.nameImage("1.0.0");
    const digest = `sha256:${"a".repeat(64)}`;
    const spec = { image, digest, size: 1, receivedBy: "b1", platforms: [{ architecture: "amd64" }] };
    const loaded = {
      apiVersion: "bramble.io/v1",
      kind: "LoadedImage",
      metadata: { name: loadedImageName(image) },
      spec,
    };
    await fleet.client.create(loadedImageResource, loadedImageResource.schema.parse(loaded));
    await setMode(fleet, "notify");
    for (const name of [image, `${image}@${digest}`]) {
      await fleet.rollouts.setImage(name);
      await fleet.lookNow();
      expect(await fleet.readContainer()).toMatchObject({ image: name, note: expect.stringContaining("is loaded") });
    }
    expect(fleet.looks).toEqual([]);
    await setMode(fleet, "off");
    await fleet.client.delete(fleet.rollouts.resource, { namespace: "default", name: "web" }, {});
    await fleet.waitUntil(async () => (await fleet.findState()) === undefined);
  });

  it("survive the old manifest, and give way to a changed one without a conflict", async () => {
    await using fleet = await UpdateFleet.start();
    await fleet.push("1.0.0");
    const updated = `${fleet.nameImage("1.0.1")}@${await fleet.push("1.0.1")}`;
    await applyManifest(fleet, fleet.nameImage("1.0.0"));
    const annotations = { "bramble.io/updates": " Minor" };
    await fleet.client.mergePatch(namespaceResource, { name: "default" }, { metadata: { annotations } });
    await waitForImage(fleet, updated);
    expect((await applyManifest(fleet, fleet.nameImage("1.0.0"))).warnings?.[0]).toMatch(/^main keeps \S+:1\.0\.1, /);
    expect(await fleet.readImage()).toBe(updated);
    await fleet.client.transport.request({
      method: "PATCH",
      path: "/apis/apps/v1/namespaces/default/daemonsets/web",
      contentType: "application/strategic-merge-patch+json",
      query: { fieldManager: "kubectl-client-side-apply" },
      body: { spec: { template: { spec: { containers: [{ name: "main", image: fleet.nameImage("1.0.0") }] } } } },
    });
    expect(await fleet.readImage()).toBe(updated);
    expect((await applyManifest(fleet, fleet.nameImage("0.9.0"))).status).toBe(200);
    expect(await fleet.readImage()).toBe(fleet.nameImage("0.9.0"));
  });

  it("wait while the pods do not run the current values, which a new template would take", async () => {
    await using fleet = await UpdateFleet.start();
    const { rollouts } = fleet;
    const configMaps = "/api/v1/namespaces/default/configmaps";
    await rollouts.small.test.send("POST", configMaps, { metadata: { name: "sensor" }, data: { MODE: "one" } });
    await fleet.push("1.0.0");
    const image = fleet.nameImage("1.0.0");
    const containers = [{ name: "main", image, envFrom: [{ configMapRef: { name: "sensor" } }] }];
    const template = { metadata: { labels: { app: "web" } }, spec: { containers } };
    await rollouts.create({ "bramble.io/auto-rollback": "true", "bramble.io/restart-on-change": "true" }, image, {
      template,
    });
    await rollouts.small.test.send("DELETE", `${configMaps}/sensor`);
    await rollouts.small.pass(500);
    await fleet.push("1.0.1");
    await rollouts.patch({ metadata: { annotations: { "bramble.io/updates": "patch" } } });
    await fleet.lookNow();
    expect((await fleet.readContainer())?.newer).toMatchObject([
      { state: "Waiting", message: expect.stringContaining("ConfigMap sensor does not exist") },
    ]);
    expect(await fleet.readImage()).toBe(image);
  });

  it("follow a moved tag, but not a rebuild for other boards", async () => {
    await using fleet = await startWith("stable", { "bramble.io/updates": "digest" });
    await fleet.push("stable", "stable", ["amd64", "arm64", "s390x"]);
    await fleet.lookNow();
    expect(await fleet.listNewer()).toEqual([]);
    const digest = await fleet.push("stable", "rebuilt");
    await fleet.lookNow();
    await waitForImage(fleet, `${fleet.nameImage("stable")}@${digest}`);
    expect(fleet.registry.asked.filter(({ url }) => url.includes("tags/list"))).toEqual([]);
  });

  it("pass over a workload that is exempt from Watchtower, though its namespace asks for them", async () => {
    await using fleet = await startWith("1.2.3", { "com.centurylinklabs.watchtower.enable": "false" });
    const next = `${fleet.nameImage("1.3.0")}@${await fleet.push("1.3.0")}`;
    const metadata = { annotations: { "bramble.io/updates": "minor" } };
    await fleet.client.mergePatch(namespaceResource, { name: "default" }, { metadata });
    await fleet.rollouts.small.pass(5_000);
    expect(await fleet.findState()).toBeUndefined();
    await fleet.rollouts.patch({ metadata: { annotations: { "com.centurylinklabs.watchtower.enable": "true" } } });
    await waitForImage(fleet, next);
  });

  it("leave out a higher tag whose build is far older, and take the next one", async () => {
    await using fleet = await UpdateFleet.start();
    fleet.dates.set("1.3.2", "2026-04-02T10:00:00.123456789Z");
    fleet.dates.set("1.4.0", "2026-06-03T10:00:00Z");
    fleet.dates.set("1.8.1259", "2022-03-01T10:00:00Z");
    for (const tag of ["1.3.2", "1.8.1259"]) await fleet.push(tag);
    const next = `${fleet.nameImage("1.4.0")}@${await fleet.push("1.4.0")}`;
    await fleet.rollouts.create({ "bramble.io/updates": "minor" }, fleet.nameImage("1.3.2"));
    await waitForImage(fleet, next);
    await fleet.lookNow();
    expect(await fleet.listNewer()).toEqual([]);
    expect((await fleet.readContainer())?.note).toBe(
      "left out as far older than the running build of 2026-06-03: 1.8.1259 (built 2022-03-01)",
    );
  });

  it("follow a moved tag while the list of tags fails, and keep the higher tags that were known", async () => {
    await using fleet = await startWith("v3", { "bramble.io/updates": "digest" });
    await fleet.push("v4");
    await fleet.lookNow();
    fleet.isListRefused = true;
    const digest = await fleet.push("v3", "rebuilt");
    await fleet.lookNow();
    await waitForImage(fleet, `${fleet.nameImage("v3")}@${digest}`);
    await fleet.lookNow();
    expect(await fleet.listNewer()).toEqual(["v4 Available"]);
    expect((await fleet.readContainer())?.problem).toContain(fleet.registry.host);
  });

  it("try a build again a day after its download has failed, and take no lower tag meanwhile", async () => {
    await using fleet = await startWith("1.0.0", { "bramble.io/updates": "notify" });
    await fleet.rollouts.setPolicy({ stages: [{ name: "all", waitSeconds: 1 }], deadlineSeconds: 10 });
    await fleet.push("1.0.1");
    const digest = await fleet.push("1.0.2");
    fleet.unfetchable.add(digest);
    const annotations = { "bramble.io/updates": "patch", "bramble.io/rollout-policy": "careful" };
    await fleet.rollouts.patch({ metadata: { annotations } });
    await fleet.lookNow();
    await fleet.waitUntil(async () => (await fleet.rollouts.status())?.phase === "Undone");
    fleet.unfetchable.clear();
    await fleet.changeLeader();
    await fleet.lookNow();
    const [failed] = (await fleet.readContainer())?.newer ?? [];
    const nextDay = formatTime(Date.parse(failed?.firstSeen ?? "") + 86_400_000);
    expect(failed).toMatchObject({
      tag: "1.0.2",
      state: "Waiting",
      message: `its download has failed (not Ready after 10 s: no such host), and is tried again at ${nextDay}`,
    });
    expect(await fleet.readImage()).toBe(fleet.nameImage("1.0.0"));
    fleet.clock.advance(86_400_000);
    await waitForImage(fleet, `${fleet.nameImage("1.0.2")}@${digest}`);
  });

  it("wait for the minimum age by a trusted clock, also when releases keep coming", async () => {
    await using fleet = await startWith("1.0.0", { "bramble.io/updates": "patch", "bramble.io/update-after": "6h" });
    await fleet.waitUntil(async () => (await fleet.rollouts.status())?.phase === "Complete");
    fleet.isClockTrusted = false;
    const first = await fleet.push("1.0.1");
    await fleet.lookNow();
    await fleet.passHours(7);
    expect((await fleet.readContainer())?.newer?.[0]?.message).toContain("the clock may be wrong");
    fleet.isClockTrusted = true;
    await fleet.passHours(4);
    await fleet.push("1.0.2");
    await fleet.lookNow();
    const firstSeen = (await fleet.readContainer())?.newer?.[0]?.firstSeen;
    expect(await fleet.readImage()).toBe(fleet.nameImage("1.0.0"));
    await fleet.passHours(3);
    await waitForImage(fleet, `${fleet.nameImage("1.0.1")}@${first}`);
    await fleet.lookNow();
    expect((await fleet.readContainer())?.newer).toMatchObject([{ tag: "1.0.2", state: "Waiting", firstSeen }]);
  });

  it("show why a policy refuses them", async () => {
    await using fleet = await startWith("1.0.0", { "bramble.io/updates": "patch" });
    const rule = { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["UPDATE"], resources: ["daemonsets"] };
    const validation = {
      expression: "!object.spec.template.spec.containers[0].image.contains('@')",
      message: "frozen",
    };
    const { test } = fleet.rollouts.small;
    const path = "/apis/admissionregistration.k8s.io/v1";
    const metadata = { name: "freeze" };
    await test.send("POST", `${path}/validatingadmissionpolicies`, {
      metadata,
      spec: { matchConstraints: { resourceRules: [rule] }, validations: [validation] },
    });
    await test.send("POST", `${path}/validatingadmissionpolicybindings`, {
      metadata,
      spec: { policyName: "freeze", validationActions: ["Deny"] },
    });
    await fleet.push("1.0.1");
    await fleet.lookNow();
    await fleet.waitUntil(async () =>
      /cannot be changed: .*frozen/.test(`${(await fleet.readContainer())?.newer?.[0]?.message}`),
    );
    expect(await fleet.readImage()).toBe(fleet.nameImage("1.0.0"));
  });

  it("reach a CronJob whose pod template asks for them", async () => {
    await using fleet = await UpdateFleet.start();
    await fleet.push("1.0");
    const updated = `${fleet.nameImage("1.1")}@${await fleet.push("1.1")}`;
    const containers = [{ name: "main", image: fleet.nameImage("1.0") }];
    const annotations = { "bramble.io/updates": "minor" };
    const template = { metadata: { annotations }, spec: { restartPolicy: "Never", containers } };
    const metadata = { name: "nightly", namespace: "default" };
    const spec = { schedule: "0 3 * * *", jobTemplate: { spec: { template } } };
    const cronJob = cronJobResource.schema.parse({ apiVersion: "batch/v1", kind: "CronJob", metadata, spec });
    await fleet.client.create(cronJobResource, cronJob);
    await fleet.waitUntil(
      async () => listImages(await fleet.client.get(cronJobResource, metadata))[0]?.image === updated,
    );
  });

  it("only report for a ManifestSource's workload, and never ask about a bare digest", async () => {
    await using fleet = await startWith("1.0.0", { "bramble.io/updates": "minor", "bramble.io/source": "default/git" });
    const digest = await fleet.push("1.0.1");
    await fleet.lookNow();
    expect(await fleet.listNewer()).toEqual(["1.0.1 Reported"]);
    expect(await fleet.readImage()).toBe(fleet.nameImage("1.0.0"));
    const looks = fleet.looks.length;
    await fleet.rollouts.setImage(`${fleet.registry.host}/farm/app@${digest}`);
    await fleet.lookNow();
    expect((await fleet.readContainer())?.note).toContain("named by its digest alone");
    expect(fleet.looks).toHaveLength(looks);
  });

  it("find a tag among 195,000 with the account's pull Secrets, and advise a pattern for build numbers", async () => {
    await using fleet = await startWith("2024.12.1-ls47", {});
    expect(fleet.registry.asked).toEqual([]);
    const account = { namespace: "default", name: "default" };
    await fleet.client.mergePatch(serviceAccountResource, account, { imagePullSecrets: [{ name: "farm" }] });
    for (let index = 0; index < 195_000; index += 1) fleet.tags.push(`nightly-${index}`);
    await fleet.push("2024.12.2-ls48");
    await fleet.rollouts.patch({ metadata: { annotations: { "bramble.io/updates": "notify" } } });
    await fleet.waitUntil(async () => (await fleet.readContainer())?.note !== undefined);
    expect((await fleet.readContainer())?.note).toContain('bramble.io/update-tags: "*.*.*-ls*"');
    expect(fleet.looks).toMatchObject([{ namespace: "default", pullSecrets: ["farm"] }]);
    await fleet.rollouts.patch({ metadata: { annotations: { "bramble.io/update-tags": "*.*.*-ls*" } } });
    await fleet.waitUntil(async () => `${await fleet.listNewer()}` === "2024.12.2-ls48 Available");
  });

  it("look once a day without writing, with the same requests for 50 boards, and show a registry that is away", async () => {
    await using fleet = await startWith("1.0.0", { "bramble.io/updates": "notify" });
    await fleet.push("1.1.0");
    await fleet.lookNow();
    const { small } = fleet.rollouts;
    const observeDay = async () => {
      const { length } = fleet.registry.asked;
      await fleet.passHours(24);
      const requests = fleet.registry.asked.slice(length).map(({ method, url }) => `${method} ${url.slice(13)}`);
      return { requests, version: (await fleet.findState())?.metadata.resourceVersion };
    };
    const version = (await fleet.findState())?.metadata.resourceVersion;
    const requests = ["HEAD manifests/1.0.0", "GET tags/list?n=1000", "HEAD manifests/1.1.0"];
    expect(await observeDay()).toEqual({ requests, version });
    for (let number = 5; number <= 50; number += 1) small.addBoard(`b${number}`);
    await fleet.waitUntil(async () => (await fleet.rollouts.pods()).length === 50);
    expect(await observeDay()).toEqual({ requests, version });
    const looks = fleet.looks.length;
    await fleet.changeLeader();
    expect((await observeDay()).version).toBe(version);
    expect(fleet.looks).toHaveLength(looks + 1);

    fleet.isRegistryAway = true;
    await fleet.lookNow();
    const away = await fleet.findState();
    expect(await fleet.readContainer()).toMatchObject({ problem: expect.stringContaining(fleet.registry.host) });
    expect(await fleet.listNewer()).toEqual(["1.1.0 Available"]);
    expect((await observeDay()).version).toBe(away?.metadata.resourceVersion);
    fleet.isRegistryAway = false;
    await fleet.lookNow();
    expect((await fleet.readContainer())?.problem).toBeUndefined();
  });
});
