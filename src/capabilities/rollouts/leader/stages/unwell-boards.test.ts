/** Rollouts in a fleet that is not all well, with a real API server and simulated boards. */

import { afterEach, describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { podResource, podSchema } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { linkReturnedWords } from "#previous-release/contract/broken-link.ts";
import { imageOf, RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { boardSteps } from "../../contract/board-steps.ts";
import { brokeLinkCondition, wentBackReason } from "../../contract/trial.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

const all = (image: string) => [image, image, image, image];
const policy = { "bramble.io/rollout-policy": "careful" };
const goesBack = { "bramble.io/auto-rollback": "true" };
const oneFirst = { deadlineSeconds: 10, stages: [{ name: "one", count: 1, waitSeconds: 2 }, { name: "rest" }] };
const ways = [
  ["without a policy", {}, {}],
  ["with maxSurge", {}, { updateStrategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } }],
  ["with automatic rollback", goesBack, {}],
  ["with a policy", policy, {}],
] as const;

const container = { name: "main", image: "", imageID: "", ready: false };
const faults = {
  crashes: {
    restartCount: 4,
    state: { waiting: { reason: "CrashLoopBackOff" } },
    lastState: { terminated: { exitCode: 1 } },
  },
  "is never Ready": { restartCount: 0, state: { running: {} } },
  "lacks a device": { restartCount: 0, state: { waiting: { reason: "CreateContainerError", message: "no device" } } },
};

/** From now on, every pod on the board has this fault, except those of the image `fix`. */
function breakBoard(name: string, fault: object = faults.crashes): void {
  const board = fleet.small.boards.get(name);
  if (board === undefined) throw new Error(`there is no board ${name}`);
  const { statusOf } = board;
  board.statusOf = (pod) => {
    const own = statusOf(pod);
    return imageOf(podSchema.parse(pod)) === "fix" ? own : { containerStatuses: [{ ...container, ...fault }] };
  };
  board.reportPods();
}

async function start(annotations: Record<string, string>, spec: object = {}, prepare = () => {}): Promise<void> {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.setPolicy(oneFirst);
  prepare();
  await fleet.create(annotations, "v1", spec);
}

const reached = (image: string) => [...(fleet.reached.get(image) ?? [])].sort();
const setStatus = async () => (await fleet.small.client.get(daemonSetResource, web)).status;
const leftBehind = async () => findCondition((await setStatus()).conditions, "BoardsLeftBehind")?.message;
const lists = (words: string | undefined) =>
  fleet.small.until(`it leaves behind ${words}`, async () => (await leftBehind()) === words);
const revision = async () => (await fleet.small.client.list(podResource)).resourceVersion;

describe.each(ways)("%s", (_, annotations, spec) => {
  it.each(Object.entries(faults))("a good version passes a board that always %s", async (_, fault) => {
    await start(annotations, spec, () => breakBoard("b1", fault));
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
    await lists("did not work before: b1");
    await fleet.small.pass(15_000);
    expect(await fleet.images()).toEqual(all("v2"));
    expect(await fleet.events("VersionFailed")).toEqual([]);
  });

  it("a bad version takes one working board, whatever a broken one does", async () => {
    await start(annotations, spec, () => breakBoard("b1"));
    await fleet.setImage("crashes");
    await fleet.small.pass(15_000);
    expect(reached("crashes").filter((name) => name !== "b1")).toEqual(["b2"]);
  });

  it("a board without its value keeps its pod, and is updated once it has the value", async () => {
    await start(annotations, spec);
    const give = (name: string, nodes: string) => {
      const marks = { labels: { "bramble.io/variant-of": "web" }, annotations: { "bramble.io/nodes": nodes } };
      const metadata = { ...web, name, ...marks };
      return fleet.small.client.create(configMapResource, {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata,
        data: { token: "1" },
      });
    };
    await fleet.small.client.create(configMapResource, { apiVersion: "v1", kind: "ConfigMap", metadata: web });
    await give("others", "kubernetes.io/hostname!=b1");
    const env = [{ name: "TOKEN", valueFrom: { configMapKeyRef: { name: "web", key: "token" } } }];
    await fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image: "v2", env }] } } } });
    await fleet.runs(["v1", "v2", "v2", "v2"]);
    await lists("lacks a value: b1");
    if (annotations === policy) await fleet.is("Complete");
    await fleet.small.pass(1_000);
    const before = await revision();
    await fleet.small.pass(25_000);
    expect(await revision()).toBe(before);
    expect(reached("v2")).toEqual(["b2", "b3", "b4"]);
    await give("own", "kubernetes.io/hostname=b1");
    await fleet.runs(all("v2"));
    await lists(undefined);
  });
});

describe("a board that did not work before", () => {
  it("stays one through quick versions, a new leader and the loss of its pod", async () => {
    await start({}, {}, () => breakBoard("b1"));
    await fleet.setImage("v2");
    await fleet.setImage("v3");
    await fleet.small.changeLeader();
    const pod = (await fleet.pods()).find(({ spec }) => spec.nodeName === "b1");
    if (pod !== undefined) await fleet.small.client.delete(podResource, pod.metadata);
    await fleet.setImage("v4");
    await fleet.runs(all("v4"));
    await fleet.small.pass(1_500);
    expect((await setStatus()).boards).toEqual({ broken: ["b1"] });
  });

  it("may have broken long after its last update", async () => {
    await start({});
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
    await fleet.small.pass(130_000);
    breakBoard("b1");
    await fleet.small.pass(500);
    await fleet.setImage("v3");
    await fleet.runs(all("v3"));
  });

  it("is not one that only the previous version has broken, even if that worked elsewhere", async () => {
    await start({});
    await fleet.setImage("crashes@b3");
    await fleet.small.pass(130_000);
    await fleet.small.changeLeader();
    await fleet.patch({ spec: { template: { metadata: { annotations: { attempt: "2" } } } } });
    await fleet.small.pass(5_000);
    expect(reached("crashes@b3")).toEqual(["b1", "b2", "b3"]);
    expect(await leftBehind()).toBe("failed here: b3");
  });

  it("is judged like any other once a version has repaired it", async () => {
    await start(policy, {}, () => breakBoard("b1"));
    await fleet.setImage("fix");
    await fleet.is("Complete");
    await lists(undefined);
    await fleet.small.pass(10_000);
    await fleet.setImage("v3");
    await fleet.is("Undone");
    expect((await fleet.status())?.message).toContain("revision 3 failed on b1");
  });

  it("is no canary, holds no undo, and is listed in the RolloutState", async () => {
    await start(policy, {}, () => breakBoard("b1"));
    await fleet.setImage("crashes");
    await fleet.is("Undone");
    expect(reached("crashes")).toEqual(["b2"]);
    expect(await fleet.status()).toMatchObject({
      leftBehind: [{ board: "b1", reason: "DidNotWork" }],
      leftBehindCount: 1,
    });
  });

  it("proves nothing as the only canary, unless the version repairs it", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 1 };
    await fleet.setPolicy({ deadlineSeconds: 10, stages: [canary, { name: "rest" }] });
    breakBoard("b3");
    await fleet.create(policy);
    await fleet.setImage("v2");
    await fleet.says("the stage canary cannot test the new version, because its boards did not work before");
    expect(reached("v2")).toEqual(["b3"]);
    await fleet.setImage("fix");
    await fleet.runs(all("fix"));
  });

  it.each([
    ["container main crashed 3 times", "Complete", []],
    ["it lost its link", "Undone", [{ type: brokeLinkCondition, status: "True" as const }]],
    [`the board lost its link after the pod began, and ${linkReturnedWords}`, "Undone", []],
  ])("that goes back by itself because %s leaves the version %s", async (message, phase, conditions) => {
    await start(policy, {}, () => breakBoard("b4"));
    const board = fleet.small.boards.get("b4");
    const crashing = board?.statusOf;
    let hasGoneBack = false;
    if (board !== undefined)
      board.statusOf = (pod) => {
        if (hasGoneBack || imageOf(podSchema.parse(pod)) !== "v2") return crashing?.(pod);
        hasGoneBack = true;
        return { phase: "Failed", reason: wentBackReason, message, conditions };
      };
    await fleet.setImage("v2");
    await fleet.is(phase);
    await fleet.runs(all(phase === "Complete" ? "v2" : "v1"));
  });

  it("causes no write in the RolloutState when its link flaps", async () => {
    await start(policy, {}, () => breakBoard("b1"));
    await fleet.setImage("v2");
    await fleet.is("Complete");
    const before = await fleet.status();
    fleet.small.boards.get("b1")?.cable.unplug();
    await fleet.small.until(
      "b1 is away",
      async () => !isNodeReady(await fleet.small.client.get(nodeResource, { name: "b1" })),
    );
    await fleet.small.pass(1_000);
    expect(await fleet.status()).toEqual(before);
  });
});

it("passes a board that has no room for its pod, and says so", async () => {
  await start({});
  const resources = { requests: { memory: "600Mi" } };
  const { client } = fleet.small;
  const hog = { nodeName: "b1", containers: [{ name: "main", image: "hog", resources }] };
  await client.create(
    podResource,
    podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata: { ...web, name: "hog" }, spec: hog }),
  );
  const setImage = (image: string) =>
    fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image, resources }] } } } });
  await setImage("v2");
  await fleet.runs(["hog", "v1", "v2", "v2", "v2"]);
  await lists("its new pod is refused: b1");
  const old = (await fleet.pods()).find((pod) => imageOf(pod) === "v1");
  if (old !== undefined) await client.delete(podResource, old.metadata);
  await lists("did not work before: b1");
  await setImage("v3");
  await fleet.runs(["hog", ...all("v3")]);
  const facts = { set: await client.get(daemonSetResource, web), nodes: (await client.list(nodeResource)).items };
  await fleet.small.pass(500);
  const pods = (await fleet.pods()).filter((pod) => imageOf(pod) === "v3");
  expect(boardSteps({ ...facts, pods, status: undefined, isAway: () => false })[0]?.why).toContain("memory");
});

describe.each(ways.filter(([title]) => title !== "with maxSurge"))(
  "a board that has lost its pod, %s,",
  (_, annotations) => {
    const needsCamera = { image: "v3", resources: { limits: { "example.com/camera": "1" } } };
    const applyNeedy = () =>
      fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", ...needsCamera }] } } } });
    const giveOthersCameras = async () => {
      const status = { capacity: { "example.com/camera": "1" } };
      for (const name of ["b2", "b3", "b4"])
        await fleet.small.client.mergePatchStatus(nodeResource, { name }, { status });
    };

    it("returns to the version that worked if it cannot run the fix of a bad one", async () => {
      await start(annotations, { revisionHistoryLimit: 0 });
      await giveOthersCameras();
      const b1 = fleet.small.boards.get("b1");
      if (b1 === undefined) throw new Error("there is no board b1");
      const containerStatuses = [{ ...container, ...faults["lacks a device"] }];
      b1.statusOf = (pod) => (imageOf(podSchema.parse(pod)) === "v2" ? { containerStatuses } : undefined);
      await fleet.setImage("v2");
      await fleet.runs(["v1", "v1", "v1", "v2"]);
      await applyNeedy();
      await fleet.runs(["v1", "v3", "v3", "v3"]);
    });

    it("returns to the version that worked if the next one arrives between its two pods", async () => {
      await start(annotations);
      await giveOthersCameras();
      const b1 = fleet.small.boards.get("b1");
      if (b1 === undefined) throw new Error("there is no board b1");
      b1.keeps = () => true;
      await fleet.setImage("v2");
      await fleet.runs(["v1", "v1", "v1"]);
      await applyNeedy();
      await fleet.small.pass(500);
      b1.keeps = () => false;
      b1.act();
      await fleet.runs(["v1", "v3", "v3", "v3"]);
      await fleet.small.pass(15_000);
      expect([await fleet.images(), await fleet.events("VersionFailed")]).toEqual([["v1", "v3", "v3", "v3"], []]);
    });
  },
);

it("ends an undo although a board cannot run the good version", async () => {
  const resources = { requests: { memory: "600Mi" } };
  const setContainer = (more: object) =>
    fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", ...more }] } } } });
  await start(policy);
  await fleet.small.client.mergePatchStatus(
    nodeResource,
    { name: "b1" },
    { status: { allocatable: { memory: "500Mi" } } },
  );
  await setContainer({ image: "v2", resources });
  await fleet.runs(["v1", "v2", "v2", "v2"]);
  await fleet.is("Complete");
  await setContainer({ image: "crashes@b4" });
  await fleet.is("Undone");
  await fleet.runs(["crashes@b4", "v2", "v2", "v2"]);
});

it("asks for help if an undo returns a board to a version that has passed without it, and fails there", async () => {
  await start(policy);
  await fleet.is("Complete");
  await fleet.small.client.mergePatch(daemonSetResource, web, {
    metadata: { annotations: { "bramble.io/pinned-boards": '[{"boards":["b1"],"revision":1}]' } },
  });
  await fleet.setImage("crashes@b1");
  await fleet.runs(["crashes@b1", "crashes@b1", "crashes@b1", "v1"]);
  await fleet.is("Complete");
  await fleet.patch({
    metadata: { annotations: { "bramble.io/pinned-boards": null } },
    spec: { template: { spec: { containers: [{ name: "main", image: "crashes" }] } } },
  });
  await fleet.says("on b1, the earlier version is not Ready");
  await fleet.small.until("it asks for help", async () => (await fleet.status())?.needsAttention === true);
});

it("undoes a version that keeps restarting its board", async () => {
  await start(policy);
  const b1 = fleet.small.boards.get("b1");
  if (b1 === undefined) throw new Error("there is no board b1");
  let restarts = 0;
  b1.statusOf = (pod) =>
    imageOf(podSchema.parse(pod)) === "v2"
      ? { conditions: [{ type: "bramble.io/BoardRestarts", status: "True", message: `${restarts}` }] }
      : undefined;
  await fleet.setImage("v2");
  await fleet.runs(["v1", "v1", "v1", "v2"]);
  for (restarts = 1; restarts <= 5; restarts += 1) {
    expect((await fleet.status())?.phase).toBe("Progressing");
    b1.reportPods();
    await fleet.small.pass(500);
  }
  await fleet.says("failed on b1: its board has restarted 5 times in a row");
  await fleet.runs(all("v1"));
});

it("tries a version on all boards if all are broken, and says what it waits for", async () => {
  await start(policy);
  await fleet.is("Complete");
  for (const name of fleet.small.boards.keys()) breakBoard(name);
  await fleet.small.pass(500);
  await fleet.setImage("v2");
  await fleet.says("cannot test the new version, because its boards did not work before");
  await fleet.runs(all("v2"));
  await fleet.setImage("fix");
  await fleet.is("Complete");
});

it.each([1, 3])("returns to the version that an offline board still has, in a first stage of %i", async (count) => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.setPolicy({ ...oneFirst, stages: [{ name: "some", count, waitSeconds: 2 }, { name: "rest" }] });
  await fleet.create(policy);
  await fleet.is("Complete");
  fleet.small.boards.get("b1")?.cable.unplug();
  await fleet.small.pass(20_000);
  await fleet.setImage("v2");
  await fleet.is("Complete");
  await fleet.setImage("v1");
  await fleet.runs(all("v1"));
  await fleet.is("Complete");
});

describe("the only board of a stage, which vanishes with the version,", () => {
  const cable = (name: string) => fleet.small.boards.get(name)?.cable;
  const vanish = async (image: string) => {
    fleet = await RolloutFleet.start("DaemonSet");
    const one = { name: "one", count: 1, waitSeconds: 30, maxFailures: 1 };
    await fleet.setPolicy({ ...oneFirst, stages: [one, { name: "rest" }] });
    await fleet.create(policy);
    await fleet.setImage(image);
    await fleet.says("the stage one waits until");
    cable("b1")?.unplug();
    await fleet.says("waits up to 3m for boards that went offline with this version: b1");
    await fleet.small.pass(170_000);
    expect(reached(image)).toEqual(["b1"]);
    await fleet.small.pass(15_000);
    expect(reached(image)).toEqual(["b1", "b2"]);
  };

  it("gets a stand-in that proves the version", async () => {
    await vanish("v2");
    await fleet.runs(all("v2"));
    await fleet.is("Complete");
  });

  it("gets a stand-in whose failure undoes the version", async () => {
    await vanish("crashes@b2");
    await fleet.says("failed on b2");
  });

  it("holds the last stage only until the deadline", async () => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.setPolicy({ ...oneFirst, stages: [{ name: "most", count: 3, waitSeconds: 1 }, { name: "rest" }] });
    await fleet.create(policy);
    await fleet.setImage("v2");
    await fleet.runs(all("v2"));
    cable("b4")?.unplug();
    await fleet.says("waits up to 10s for boards that went offline with this version: b4");
    await fleet.is("Complete");
  });

  it("gets no second stand-in, also from a new leader", async () => {
    await vanish("v2");
    cable("b2")?.unplug();
    await fleet.small.changeLeader();
    await fleet.small.pass(200_000);
    await fleet.says("its boards went offline with this version (b1, b2); bring one back, or undo the version");
    expect(reached("v2")).toEqual(["b1", "b2"]);
  });
});

it("asks for help if a board stays away on which the version had begun to crash", async () => {
  await start(goesBack);
  const b1 = fleet.small.boards.get("b1");
  if (b1 === undefined) throw new Error("there is no board b1");
  const containerStatuses = [{ ...container, ...faults.crashes, restartCount: 1 }];
  b1.statusOf = (pod) => (imageOf(podSchema.parse(pod)) === "v2" ? { containerStatuses } : undefined);
  await fleet.setImage("v2");
  await fleet.runs(["v1", "v1", "v1", "v2"]);
  await fleet.small.pass(500);
  b1.cable.unplug();
  await fleet.says("went away while the new version was failing there: b1; correct the version, or undo it");
  expect((await fleet.status())?.needsAttention).toBeUndefined();
  await fleet.small.pass(300_000);
  expect((await fleet.status())?.needsAttention).toBe(true);
});

it("counts a starting pod against the budget, although its board cannot take the next version", async () => {
  await start({});
  const resources = { limits: { "example.com/camera": "1" } };
  for (const name of ["b2", "b3", "b4"])
    await fleet.small.client.mergePatchStatus(nodeResource, { name }, { status: { capacity: resources.limits } });
  const b1 = fleet.small.boards.get("b1");
  if (b1 === undefined) throw new Error("there is no board b1");
  const state = { running: { startedAt: formatTime(fleet.small.test.clock.nowMs()) } };
  const starting = { containerStatuses: [{ ...container, restartCount: 0, state }] };
  b1.statusOf = (pod) => (imageOf(podSchema.parse(pod)) === "v2" ? starting : undefined);
  await fleet.setImage("v2");
  await fleet.runs(["v1", "v1", "v1", "v2"]);
  await fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image: "v3", resources }] } } } });
  await fleet.small.pass(5_000);
  expect(reached("v3")).toEqual([]);
  b1.statusOf = () => undefined;
  b1.reportPods();
  await fleet.runs(["v2", "v3", "v3", "v3"]);
});

it("undoes a version whose value no board has", async () => {
  await start(policy);
  const envFrom = [{ configMapRef: { name: "absent" } }];
  await fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image: "v2", envFrom }] } } } });
  await fleet.is("Undone");
  expect(reached("v2")).toEqual([]);
});

it("gives a failing version none of the free turns", async () => {
  await start({}, { updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } });
  const slow = fleet.small.boards.get("b2");
  if (slow !== undefined) slow.healthy = false;
  await fleet.setImage("crashes@b1");
  if (slow !== undefined) slow.healthy = true;
  slow?.reportPods();
  await fleet.small.pass(5_000);
  expect(reached("crashes@b1")).toEqual(["b1", "b2"]);
});

it("watches the first pod of a version without a probe before it goes on", async () => {
  await start({});
  const now = () => formatTime(fleet.small.test.clock.nowMs());
  for (const board of fleet.small.boards.values()) {
    const { statusOf } = board;
    board.statusOf = (pod) => {
      statusOf(pod);
      return {
        conditions: ["ContainersReady", "Ready"].map((type) => ({ type, status: "True", lastTransitionTime: now() })),
        containerStatuses: [{ ...container, ready: true, restartCount: 0, state: { running: { startedAt: now() } } }],
      };
    };
  }
  await fleet.setImage("v2");
  await fleet.small.pass(55_000);
  expect(reached("v2")).toEqual(["b1"]);
  await fleet.small.pass(10_000);
  expect(await fleet.images()).toEqual(all("v2"));
});

describe("a version that needs a camera, which b1 lacks,", () => {
  const resources = { limits: { "example.com/camera": "1" } };
  const setImage = (image: string) =>
    fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image, resources }] } } } });
  const giveCamera = (name: string) =>
    fleet.small.client.mergePatchStatus(nodeResource, { name }, { status: { capacity: resources.limits } });
  const startWith = async (stages: object[], deadlineSeconds: number) => {
    fleet = await RolloutFleet.start("DaemonSet");
    await fleet.setPolicy({ deadlineSeconds, stages });
    await fleet.create(policy);
    for (const name of ["b2", "b3", "b4"]) await giveCamera(name);
    await setImage("v2");
  };

  it("is not undone if b1 is the only canary, and goes on once b1 has one", async () => {
    const nodeSelector = { matchLabels: { "kubernetes.io/hostname": "b1" } };
    await startWith([{ name: "canary", nodeSelector, waitSeconds: 2 }, { name: "rest" }], 10);
    await fleet.says(
      "the stage canary cannot test the new version, because its boards did not work before or cannot take",
    );
    await fleet.small.pass(30_000);
    expect([await fleet.images(), await fleet.events("VersionFailed")]).toEqual([all("v1"), []]);
    await giveCamera("b1");
    await fleet.runs(all("v2"));
  });

  it("stays on the other boards when the next version comes during its last wait", async () => {
    await startWith(oneFirst.stages, 100);
    await fleet.runs(["v1", "v2", "v2", "v2"]);
    await fleet.says("is still undone if it fails in its first 100s");
    await setImage("crashes");
    await fleet.is("Undone");
    await fleet.runs(["v1", "v2", "v2", "v2"]);
  });
});
