import { afterEach, describe, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { AnyResource } from "#api/resource.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { imageOf, RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { boardSteps } from "../../contract/board-steps.ts";
import { rolloutPolicyResource } from "../../contract/rollout-policy.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

const goesBack = { "bramble.io/auto-rollback": "True" };
const careful = { "bramble.io/rollout-policy": "careful" };
const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 10 };
const rest = { name: "rest" };
const all = (image: string) => [image, image, image, image];
const annotations = async () => (await fleet.small.client.get(fleet.resource, web)).metadata.annotations ?? {};
const annotate = (key: string, value: string | null | undefined) =>
  fleet.patch({ metadata: { annotations: { [key]: value } } });

async function unplug(name: string): Promise<void> {
  fleet.small.boards.get(name)?.cable.unplug();
  await fleet.small.until(
    `${name} is away`,
    async () => !isNodeReady(await fleet.small.client.get(nodeResource, { name })),
  );
}
const plug = (name: string) => fleet.small.boards.get(name)?.cable.plugInto(fleet.small.socket);

describe.each(["DaemonSet", "Deployment", "StatefulSet"] as const)("a %s", (kind) => {
  it("returns from a version that crashes, and tells which one failed where", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.create(goesBack, "v1", { revisionHistoryLimit: 1 });
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
    await fleet.small.pass(500);
    await fleet.setImage("crashes");
    await fleet.is("Undone");
    await fleet.runs(all("v2"));
    const why = /revision 3 failed on b\d.*: the container main crashed 3 times, last with exit code 3/;
    expect(await fleet.events("RolledBack")).toEqual([expect.stringMatching(why)]);
    expect((await annotations())["bramble.io/undone"]).toMatch(why);
    const revisions: AnyResource = kind === "Deployment" ? replicaSetResource : controllerRevisionResource;
    const causes = (await fleet.small.client.list(revisions)).items.flatMap(
      ({ metadata }) => metadata.annotations?.["kubernetes.io/change-cause"] ?? [],
    );
    expect(causes).toEqual([expect.stringMatching(why)]);
    await fleet.setImage("v3");
    await fleet.runs(all("v3"));
    expect(await annotations()).not.toHaveProperty("bramble.io/undone");
  });

  it("returns from a version that is not Ready by the deadline, but waits for downloads", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.setPolicy({ deadlineSeconds: 10 });
    await fleet.create(careful);
    await fleet.setImage("large");
    await fleet.small.pass(15_000);
    expect(await fleet.status()).toMatchObject({ phase: "Progressing" });
    await fleet.setImage("unreachable");
    await fleet.says("not Ready after 10 s: registry.example cannot be reached");
    await fleet.runs(all("v1"));
    await fleet.setImage("unready");
    await fleet.small.pass(8_000);
    expect(await fleet.status()).toMatchObject({ phase: "Progressing" });
    await fleet.small.pass(4_000);
    expect(await fleet.status()).toMatchObject({ undoing: expect.stringContaining("not Ready after 10 s") });
    await fleet.is("Undone");
    await fleet.runs(all("v1"));
  });

  it("gives a bad version to the first stage alone, and a good one to each in its turn", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.setPolicy({
      stages: [canary, { name: "half", count: "50%", approval: true, waitSeconds: 5 }, rest],
      deadlineSeconds: 10,
    });
    await fleet.create(careful);
    await fleet.setImage("crashes");
    await fleet.is("Undone");
    await fleet.runs(all("v1"));
    expect(fleet.reached.get("crashes")).toEqual(new Set(["b3"]));
    await fleet.setImage("v2");
    await fleet.says("the stage canary waits until its pods have been Ready");
    await fleet.small.changeLeader();
    await fleet.says("the stage half waits for `bramble rollout approve`");
    await fleet.small.pass(5_000);
    expect(await fleet.images()).toEqual(["v1", "v1", "v1", "v2"]);
    expect(fleet.reached.get("v2")).toEqual(new Set(["b3"]));
    await annotate("bramble.io/rollout-approved", (await fleet.status())?.approval);
    await fleet.says("the stage half waits until its pods have been Ready");
    await fleet.runs(["v1", "v2", "v2", "v2"]);
    await fleet.is("Complete");
    expect(await fleet.images()).toEqual(all("v2"));
  });

  it("switches only in its hours, and goes back at any hour", async () => {
    fleet = await RolloutFleet.start(kind);
    const minute = (ahead: number) =>
      new Date(fleet.small.test.clock.nowMs() + ahead * 60_000 + 9 * 3_600_000).toISOString().slice(11, 16);
    await fleet.setPolicy({
      hours: { switch: [`${minute(1)}-${minute(2)}`], timeZone: "Asia/Tokyo" },
      deadlineSeconds: 70,
    });
    await fleet.create(careful);
    await fleet.setImage("unready");
    await fleet.says("outside the hours for switching");
    expect(fleet.reached.has("unready")).toBe(false);
    await fleet.small.until("the hours begin", () => fleet.reached.has("unready"));
    await fleet.is("Undone");
    await fleet.runs(all("v1"));
  });

  it("keeps its pods during a pause, and while its policy is missing", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.create({});
    await annotate("bramble.io/rollout-paused", "true");
    await fleet.setImage("v2");
    await fleet.says("paused");
    await fleet.patch({ metadata: { annotations: { ...careful, "bramble.io/rollout-paused": null } } });
    await fleet.says("the RolloutPolicy careful does not exist");
    const [pod] = await fleet.pods();
    if (pod) await fleet.small.client.delete(podResource, pod.metadata);
    await fleet.small.pass(2_000);
    expect(await fleet.images()).toEqual(all("v1"));
    await annotate("bramble.io/rollout-policy", null);
    await fleet.runs(all("v2"));
    expect(await fleet.status()).toBeUndefined();
  });
});

it("a Deployment without replicas needs no attention, whatever its deadline", async () => {
  fleet = await RolloutFleet.start("Deployment");
  await fleet.create(goesBack, "v1", { progressDeadlineSeconds: 2 ** 31 - 1 });
  await fleet.patch({ spec: { replicas: 0 } });
  await fleet.says("has no pods");
  expect((await fleet.status())?.needsAttention).toBeUndefined();
});

it("a Deployment that goes back by its progress deadline never reports that deadline", async () => {
  fleet = await RolloutFleet.start("Deployment");
  await fleet.create(goesBack, "v1", { progressDeadlineSeconds: 10 });
  const { client } = fleet.small;
  const { resourceVersion } = await client.list(deploymentResource);
  await fleet.setImage("unready");
  await fleet.is("Undone");
  await fleet.runs(all("v1"));
  await fleet.patch({ metadata: { labels: { seen: "all" } } });
  const reasons: (string | undefined)[] = [];
  for await (const event of client.watch(deploymentResource, resourceVersion, {}, new AbortController().signal)) {
    if (event.type !== "put" || event.object.metadata.labels?.["seen"] !== undefined) break;
    reasons.push(...(event.object.status.conditions ?? []).map(({ reason }) => reason));
  }
  expect(reasons).toContain("NewReplicaSetCreated");
  expect(reasons).not.toContain("ProgressDeadlineExceeded");
});

it("a state goes with its workload, or passes to the next one of that name", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  const { client } = fleet.small;
  await fleet.create(goesBack);
  await client.delete(fleet.resource, web, { propagationPolicy: "Orphan" });
  await fleet.small.until("it is gone", async () => (await client.find(fleet.resource, web)) === undefined);
  await fleet.create(goesBack, "v2");
  await client.delete(fleet.resource, web);
  await fleet.small.until("its state is gone", async () => (await fleet.status()) === undefined);
});

describe("the boards of a DaemonSet", () => {
  const start = async (policy: object) => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.setPolicy({ deadlineSeconds: 10, ...policy });
    await fleet.create(careful);
  };

  it("prove nothing while the whole first stage is away", async () => {
    await start({ stages: [canary, rest] });
    await unplug("b3");
    await fleet.setImage("v2");
    await fleet.says("cannot test the new version, because its boards are away (b3)");
    await fleet.small.pass(20_000);
    expect(fleet.reached.has("v2")).toBe(false);
    plug("b3");
    await fleet.runs(all("v2"));
  });

  it("are done only when their stage has passed", async () => {
    await start({ stages: [canary, { ...rest, approval: true }] });
    const { client } = fleet.small;
    const readCanaryStep = async () =>
      boardSteps({
        set: await client.get(daemonSetResource, web),
        nodes: (await client.list(nodeResource)).items,
        pods: await fleet.pods(),
        status: await fleet.status(),
        isAway: () => false,
      }).find(({ node }) => node === "b3");
    await fleet.setImage("v2");
    await fleet.says("the stage canary waits until");
    expect(await readCanaryStep()).toMatchObject({ step: "switching", why: expect.stringContaining("is watched") });
    await fleet.says("bramble rollout approve");
    expect(await readCanaryStep()).toEqual({ node: "b3", step: "done" });
  });

  it("prove nothing for the time in which they are away", async () => {
    await start({ stages: [{ ...canary, waitSeconds: 20 }, rest] });
    await fleet.setImage("v2");
    await fleet.says("the stage canary waits until its pods have been Ready");
    await unplug("b3");
    await fleet.small.pass(20_000);
    plug("b3");
    await fleet.small.pass(15_000);
    expect(fleet.reached.get("v2")).toEqual(new Set(["b3"]));
    await fleet.runs(all("v2"));
  });

  it("pass their stage although one of them keeps losing its link", async () => {
    await start({ deadlineSeconds: 60 });
    await fleet.is("Complete");
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
    for (let losses = 0; losses < 4; losses += 1) {
      await unplug("b3");
      plug("b3");
      await fleet.small.pass(20_000);
    }
    expect((await fleet.status())?.phase).toBe("Complete");
  });

  it.each([
    ["in its wait", "the stage canary waits until"],
    ["before the next stage is approved", "waits for `bramble rollout approve`"],
  ])("prove nothing if a stage's only one is removed %s", async (_, words) => {
    await start({
      stages: [
        { name: "one", nodeSelector: { matchLabels: { ring: "first" } }, waitSeconds: 1 },
        canary,
        { ...rest, approval: true },
      ],
    });
    await fleet.small.client.mergePatch(nodeResource, { name: "b1" }, { metadata: { labels: { ring: "first" } } });
    await fleet.setImage("v2");
    await fleet.says(words);
    await unplug("b3");
    await fleet.small.client.delete(nodeResource, { name: "b3" });
    await fleet.says("the stage canary cannot test the new version, because none of its boards");
    expect((await fleet.status())?.approval).toBeUndefined();
  });

  it("are owed the current version, never one that was undone", async () => {
    await start({ stages: [{ name: "one", count: 1, waitSeconds: 1 }, rest] });
    await unplug("b1");
    await fleet.setImage("v2");
    await fleet.is("Complete");
    await fleet.setImage("crashes");
    await fleet.is("Undone");
    plug("b1");
    await fleet.runs(all("v2"));
    expect(fleet.reached.get("crashes")).toEqual(new Set(["b2"]));
  });

  it("go back one by one where the stage bears the failure, and stay back", async () => {
    await start({ stages: [{ name: "all", maxFailures: 1 }] });
    await fleet.setImage("crashes@b2");
    await fleet.is("Complete");
    await fleet.small.pass(2_000);
    expect((await fleet.pods()).filter((pod) => imageOf(pod) === "v1").map(({ spec }) => spec.nodeName)).toEqual([
      "b2",
    ]);
    expect(await fleet.events("VersionFailed")).toEqual([expect.stringContaining("revision 2 failed on b2")]);
  });

  it("restart for new values only in their hours, also where one has gone back", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    const { client } = fleet.small;
    await fleet.setPolicy({ deadlineSeconds: 10, stages: [{ name: "all", maxFailures: 1 }] });
    await client.create(configMapResource, { apiVersion: "v1", kind: "ConfigMap", metadata: web, data: { A: "1" } });
    await fleet.create({ ...careful, "bramble.io/restart-on-change": "true" });
    const containers = [{ name: "main", image: "crashes@b2", envFrom: [{ configMapRef: { name: web.name } }] }];
    await fleet.patch({ spec: { template: { spec: { containers } } } });
    await fleet.small.pass(200);
    await fleet.is("Complete");
    const starts = () => fleet.small.boards.get("b1")?.started.length;
    const before = starts();
    const hours = (windows: readonly string[]) =>
      client.mergePatch(rolloutPolicyResource, { name: "careful" }, { spec: { hours: { switch: windows } } });
    const later = (minutes: number) =>
      new Date(fleet.small.test.clock.nowMs() + minutes * 60_000).toISOString().slice(11, 16);
    await hours([`${later(60)}-${later(61)}`]);
    await client.mergePatch(configMapResource, web, { data: { A: "2" } });
    await fleet.small.pass(5_000);
    expect(starts()).toBe(before);
    await hours([]);
    await fleet.small.until("b1 has restarted its pod", () => starts() !== before);
  });

  it("keep a failed pod for inspection if the policy does not go back", async () => {
    await start({ autoRollback: false });
    await fleet.setImage("crashes");
    await fleet.is("Stopped");
    await fleet.small.pass(5_000);
    expect(await fleet.images()).toEqual(["crashes", "v1", "v1", "v1"]);
    expect(await fleet.events("RolloutStopped")).toEqual([expect.stringContaining("correct the template, or undo it")]);
  });

  it("keep their version if the stages leave them out", async () => {
    await start({ stages: [canary] });
    await fleet.setImage("v2");
    await fleet.says("no stage of the policy has b1, b2, b4");
    expect(await fleet.images()).toEqual(["v1", "v1", "v1", "v2"]);
    expect(await fleet.events("RolloutBlocked")).toHaveLength(1);
  });

  it("keep their pods outside the first stage if a version's selector leaves all of them", async () => {
    await start({ stages: [canary, rest] });
    await fleet.patch({ spec: { template: { spec: { nodeSelector: { mistyped: "yes" } } } } });
    await fleet.says("none of its boards runs this version");
    expect(await fleet.images()).toEqual(["v1", "v1", "v1"]);
    await fleet.patch({ spec: { template: { spec: { nodeSelector: { "bramble.io/stopped": "true" } } } } });
    await fleet.runs([]);
  });

  it("keep a first version that fails, and return to none", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.create(goesBack, "crashes");
    await fleet.is("Stopped");
    await fleet.small.pass(1_000);
    expect(await fleet.events("RolloutStopped")).toEqual([
      expect.stringContaining("there is no good version to return to"),
    ]);
    expect(await fleet.images()).toEqual(all("crashes"));
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
  });

  it("try a version on the canary although the pod of a later stage is broken", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.setPolicy({ stages: [canary, { name: "rest", approval: true }] });
    await fleet.create(careful, "unready@b2");
    await fleet.setImage("v2");
    await fleet.says("bramble rollout approve");
    expect([...(fleet.reached.get("v2") ?? [])]).toEqual(["b3"]);
  });

  it("replace a first version without stages if most of its pods have never worked", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    for (const [name, board] of fleet.small.boards) {
      const { statusOf } = board;
      board.statusOf = (pod) => (name === "b1" ? undefined : statusOf?.(pod));
    }
    await fleet.setPolicy({ stages: [canary, { name: "rest", approval: true }] });
    await fleet.create(careful, "unready");
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
  });

  it("return to what ran before, if the annotation comes together with the bad version", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.create({});
    const containers = [{ name: "main", image: "crashes" }];
    await fleet.patch({ metadata: { annotations: goesBack }, spec: { template: { spec: { containers } } } });
    await fleet.is("Undone");
    await fleet.runs(all("v1"));
  });

  it("cause no write once the version has proved itself", async () => {
    await start({ stages: [canary, rest], hours: { switch: ["Mon-Sun"] } });
    await fleet.setImage("v2");
    await fleet.is("Complete");
    await fleet.small.pass(1_000);
    expect((await fleet.pods()).map(({ metadata }) => metadata.annotations)).toEqual(
      Array(4).fill({ "bramble.io/trial": "{}" }),
    );
    const revision = async () => (await fleet.small.client.list(podResource)).resourceVersion;
    const before = await revision();
    await fleet.small.pass(70_000);
    expect(await revision()).toBe(before);
  });
});

it("a stop holds a rollout, because a stopped canary proves nothing", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.setPolicy({ stages: [{ ...canary, waitSeconds: 3 }, rest], deadlineSeconds: 2 });
  await fleet.create(careful);
  await fleet.small.pass(3_000);
  await fleet.is("Complete");
  await fleet.setImage("v2");
  await fleet.runs(["v1", "v1", "v1", "v2"]);
  await annotate(containerOrderAnnotation.key, containerOrderAnnotation.text({ action: "stop", serial: "1" }));
  await fleet.small.pass(8_000);
  expect(await fleet.images()).toEqual(["v1", "v1", "v1", "v2"]);
  await annotate(containerOrderAnnotation.key, containerOrderAnnotation.text({ action: "start", serial: "2" }));
  await fleet.small.pass(3_000);
  await fleet.runs(all("v2"));
});
