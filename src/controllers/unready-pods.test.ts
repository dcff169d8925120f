/** Updates of workloads whose old pods are not all well, with a real API server and simulated boards. */
import { afterEach, describe, expect, it } from "vitest";
import { boardRestartsCondition } from "#api/kinds/pod-disruption.ts";
import { formatTime } from "#api/meta/time.ts";
import { imageOf, RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

const all = (image: string) => [image, image, image, image];
const now = () => formatTime(fleet.small.test.clock.nowMs());
const count = async (image: string) => (await fleet.images()).filter((each) => each === image).length;
const backOff = { waiting: { reason: "CrashLoopBackOff", message: "back-off" } };
const ended = (reason: string) => ({ terminated: { exitCode: 255, reason, startedAt: now(), finishedAt: now() } });

function statusWith(container: object, ready = false, boardRestarts = 0, lastTransitionTime = now()) {
  const status = ready ? "True" : "False";
  const conditions = ["ContainersReady", "Ready"].map((type) => ({ type, status, lastTransitionTime }));
  return {
    conditions: [...conditions, boardRestartsCondition(boardRestarts) ?? []].flat(),
    containerStatuses: [{ name: "main", image: "", imageID: "", ready, ...container }],
  };
}

const running = () => ({ running: { startedAt: now() } });
const states = {
  "starts after a power cut": () =>
    statusWith({ restartCount: 5, state: running(), lastState: ended("BoardRestarted") }, false, 3),
  "has crashed once after a power cut": () =>
    statusWith({ restartCount: 1, state: backOff, lastState: ended("Error") }, false, 1),
  "waits for a device after a power cut": () => {
    const state = { waiting: { reason: "CreateContainerError", message: "no such device" } };
    return statusWith({ restartCount: 0, state, lastState: ended("BoardRestarted") }, false, 1);
  },
  "keeps crashing": () => statusWith({ restartCount: 4, state: backOff, lastState: ended("Error") }),
};
const neverReady = () => statusWith({ restartCount: 0, state: running() });

/** Gives the running pods of this image another status. */
async function report(image: string, status: Record<string, unknown>) {
  for (const board of fleet.small.boards.values()) {
    const { statusOf } = board;
    board.statusOf = (pod) => (JSON.stringify(pod["spec"]).includes(`"image":"${image}"`) ? status : statusOf(pod));
    board.reportPods();
  }
  await fleet.small.pass(1_000);
}

const surging = { updateStrategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } };
const parallel = { podManagementPolicy: "Parallel" };

describe.each([
  ["a DaemonSet", "DaemonSet", {}],
  ["a DaemonSet with maxSurge", "DaemonSet", surging],
  ["an ordered StatefulSet", "StatefulSet", {}],
  ["a parallel StatefulSet", "StatefulSet", parallel],
  ["a Deployment", "Deployment", { strategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } } }],
] as const)("%s", (_, kind, spec) => {
  it.each(Object.entries(states))("gives a crashing version to no pod that %s", async (_, state) => {
    fleet = await RolloutFleet.start(kind);
    await fleet.create({}, "v1", spec);
    await fleet.setImage("crashes");
    await fleet.small.pass(1_000);
    await report("v1", state());
    expect(await count("crashes")).toBe(1);
  });

  it("keeps to its limit while its pods wait for minReadySeconds", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.create({}, "v1", spec);
    await fleet.patch({ spec: { minReadySeconds: 120 } });
    await fleet.small.pass(200);
    await fleet.setImage("v2");
    await fleet.small.pass(2_000);
    expect(await count("v2")).toBeLessThanOrEqual(1);
  });

  it("rolls out the fix of a version that crashes everywhere", async () => {
    fleet = await RolloutFleet.start(kind);
    await fleet.create({}, "v1", spec);
    await report("v1", states["keeps crashing"]());
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
  });
});

describe.each([
  ["a DaemonSet", "DaemonSet", {}],
  ["a parallel StatefulSet", "StatefulSet", parallel],
] as const)("%s", (_, kind, spec) => {
  const start = async (annotations = {}) => {
    fleet = await RolloutFleet.start(kind);
    await fleet.setPolicy({ stages: [{ name: "all" }] });
    await fleet.create(annotations, "v1", spec);
  };

  it("gives a version that is not Ready to no starting pod of its stage", async () => {
    await start({ "bramble.io/rollout-policy": "careful" });
    await fleet.setImage("unready");
    await report("v1", states["starts after a power cut"]());
    expect(await count("unready")).toBe(1);
  });

  it("gives a second crashing version to no further pod that is starting", async () => {
    await start();
    await report("v1", states["starts after a power cut"]());
    await fleet.setImage("crashes");
    await fleet.small.pass(1_000);
    await fleet.patch({ spec: { template: { metadata: { annotations: { attempt: "2" } } } } });
    await fleet.small.pass(3_000);
    expect(await count("v1")).toBe(3);
  });

  it("rolls out the fix of a version that is never Ready", async () => {
    await start();
    await report("v1", neverReady());
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
  });

  it("takes pods for broken after ten minutes, because the new ones may need each other", async () => {
    await start();
    const startedAt = formatTime(fleet.small.test.clock.nowMs() - 590_000);
    await report("v1", statusWith({ restartCount: 0, state: { running: { startedAt } } }, false, 0, startedAt));
    await fleet.setImage("unready");
    expect(await count("unready")).toBe(1);
    await fleet.runs(all("unready"));
  });

  it.each([
    ["a crash", "Error", 0],
    ["a power cut", "BoardRestarted", 1],
  ])("does not go on while a crashing version is Ready for a moment after %s", async (_, reason, boardRestarts) => {
    await start();
    await fleet.setImage("crashes");
    const container = { restartCount: 3, state: running(), lastState: ended(reason) };
    await report("crashes", statusWith(container, true, boardRestarts));
    expect(await count("crashes")).toBe(1);
    await fleet.small.until("it has run steadily", async () => (await count("crashes")) > 1);
  });

  it("waits for a board that has lost its power with the crashing version, until that is corrected", async () => {
    await start();
    await fleet.setImage("crashes");
    const board = (await fleet.pods()).find((pod) => imageOf(pod) === "crashes")?.spec.nodeName ?? "";
    fleet.small.boards.get(board)?.cable.unplug();
    await fleet.small.pass(90_000);
    expect(fleet.reached.get("crashes")).toEqual(new Set([board]));
    const workload = await fleet.small.client.get(fleet.resource, web);
    expect(JSON.stringify(workload)).toContain(`while the new version was failing there: ${board}; correct`);
    await fleet.setImage("v2");
    await fleet.small.until("the others are updated", async () => (await count("v2")) === 3);
  });

  it("undoes a version, although the earlier one crashes by now", async () => {
    await start();
    await fleet.small.pass(2_000);
    await fleet.setImage("crashes");
    await report("v1", states["keeps crashing"]());
    await fleet.setImage("v1");
    await fleet.runs(all("v1"));
  });
});
