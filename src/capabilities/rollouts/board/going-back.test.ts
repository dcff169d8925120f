import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { apiObject } from "#protocol/board-link.ts";
import {
  announcement,
  type RolloutBench,
  rolloutBench,
  type SensorOptions,
  sensorPod,
} from "#test/support/capabilities/rollouts/board/rollout-bench.ts";
import { makeService } from "#test/support/client/objects.ts";
import { findCrashedContainer } from "../contract/trial.ts";
import { clearedMs, linkAwayAgainMs, linkAwayMs, unwantedMs } from "./plan.ts";

const trial = { deadlineSeconds: 300 };
const onTrial = { trial, container: { securityContext: { capabilities: { add: ["NET_ADMIN"] } } } };
const deleted = { deletionTimestamp: "2023-11-14T22:13:20Z", deletionGracePeriodSeconds: 1 };
const withRate = { env: [{ name: "RATE", valueFrom: { configMapKeyRef: { name: "settings", key: "rate" } } }] };
const settings = (rate: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "settings", namespace: "default" },
  data: { rate },
});

let bench: RolloutBench;
beforeEach(async () => {
  bench = await rolloutBench();
});
afterEach(() => bench.board.remove());

async function runGoodPod(): Promise<void> {
  bench.board.voter.put(settings("good"), sensorPod("1", { trial: {}, container: withRate }));
  await bench.until("it is saved", () => bench.board.store.keptWrites > 0);
}

async function endGoodPod(): Promise<void> {
  const { voter } = bench.board;
  voter.put(sensorPod("1", { trial: {}, container: withRate, next: announcement("2"), metadata: deleted }));
  await bench.until("the old pod is gone", () => voter.isGone("uid-sensor-1"));
  voter.remove("Pod default/sensor-1", "ConfigMap default/settings");
}

async function switchTo(tag: string, options: SensorOptions = onTrial): Promise<void> {
  await runGoodPod();
  await endGoodPod();
  bench.board.voter.put(sensorPod(tag, options));
  await bench.until("it has begun", () =>
    bench.engine.containers.some(({ labels }) => labels[label.image] === `sensor:${tag}`),
  );
}

const failure = async (tag: string) => {
  await bench.until("it is reported", () => bench.statusOf(`sensor-${tag}`)?.phase === "Failed");
  return bench.statusOf(`sensor-${tag}`);
};

/** Waits for the first rollback of a version, and makes its pod again, as the leader does. */
async function tryAgain(tag: string, options: SensorOptions = onTrial): Promise<void> {
  expect(await failure(tag)).toMatchObject({
    reason: "WentBackInVain",
    message: expect.stringContaining("second try"),
  });
  bench.board.voter.remove(`Pod default/sensor-${tag}`);
  const metadata = { name: `sensor-${tag}-again`, uid: `uid-sensor-${tag}-again` };
  bench.board.voter.put(sensorPod(tag, { ...options, metadata }));
}

const saved = () => bench.board.store.loadSaved();
const cutLink = () => Object.assign(bench.world, { hasLink: () => false });
const mendLink = () => Object.assign(bench.world, { hasLink: () => true });

describe("a board's last good pod", () => {
  it("costs one write, and none for other pods", async () => {
    bench.board.voter.put(sensorPod("1"));
    await bench.runs("1");
    bench.board.voter.put(sensorPod("1", onTrial));
    await bench.pass(8_000);
    expect(bench.board.store.keptWrites).toBe(0);
    bench.board.voter.put(sensorPod("1", { trial: {} }));
    await bench.pass(8_000);
    bench.losePower();
    await bench.pass(20_000);
    expect([bench.images(), bench.board.store.keptWrites]).toEqual([["sensor:1"], 1]);
  });

  it("is forgotten when the DaemonSet has left the board, and does not come back without the link", async () => {
    await runGoodPod();
    bench.board.voter.remove("Pod default/sensor-1");
    await bench.until("it has ended", () => bench.images().length === 0);
    cutLink();
    await bench.pass(60_000);
    expect(bench.images()).toEqual([]);
    mendLink();
    await bench.pass(unwantedMs + 8_000);
    expect(await saved()).toEqual([]);
  });

  it("keeps its image while the disk is full, and the values with which it became Ready", async () => {
    await runGoodPod();
    bench.board.voter.put(settings("bad"));
    await bench.pass(4_000);
    await endGoodPod();
    bench.board.voter.put(
      settings("bad"),
      sensorPod("2", { ...onTrial, container: { ...onTrial.container, ...withRate } }),
    );
    await bench.runs("2");
    await bench.engine.pull("other:0");
    Object.assign(bench.engine, { imageSpace: async () => ({ sizeBytes: 10, freeBytes: 0 }) });
    await bench.pass(200_000);
    expect(await bench.engine.image("other:0")).toBeUndefined();
    expect(await bench.engine.image("sensor:1")).toBeDefined();
    cutLink();
    await bench.runs("1");
    expect(bench.engine.specOf(bench.apps()[0]?.id ?? "").env).toContain("RATE=good");
  });
});

describe("a pod on trial", () => {
  it("is left to the leader while the link is there", async () => {
    await switchTo("crashes");
    await bench.pass(100_000);
    expect(findCrashedContainer(bench.reported("crashes"))).toEqual({ name: "main", exitCode: 7 });
    expect(bench.statusOf("sensor-crashes")?.phase).toBe("Running");
  });

  it("outlasts a short loss of the link, and power cuts are no crashes", async () => {
    await switchTo("2");
    cutLink();
    await bench.pass(linkAwayMs - 8_000);
    for (let count = 0; count < 4; count += 1) {
      bench.losePower();
      await bench.pass(8_000);
    }
    mendLink();
    await bench.until("it is reported", () => bench.restarts("sensor-2") === 4);
    expect([bench.images(), findCrashedContainer(bench.reported("2"))]).toEqual([["sensor:2"], undefined]);
  });

  it("is ended after three crashes without the link, and reported without its log", async () => {
    const start = bench.engine.start.bind(bench.engine);
    bench.engine.start = async (id) => {
      await start(id);
      bench.engine.print(id, "no such sensor");
    };
    await switchTo("crashes");
    cutLink();
    expect(await bench.runs("1")).toBeLessThan(20_000);
    await bench.pass(80_000);
    mendLink();
    expect(await failure("crashes")).toMatchObject({
      reason: "WentBack",
      message: "container main crashed 3 times, last with exit code 7",
    });
    expect(bench.board.voter.eventReasons).toContain("WentBack");
  });

  it("is ended if it is not Ready by its deadline", async () => {
    bench.commands.isWell = false;
    const container = { readinessProbe: { exec: { command: ["check"] } } };
    await switchTo("2", { trial: { deadlineSeconds: 20 }, container });
    cutLink();
    await bench.runs("1");
    mendLink();
    expect(await failure("2")).toMatchObject({ reason: "WentBack", message: "the pod was not Ready within 20 s" });
  });

  it("is not blamed for a download, nor for a link that stays away without it", async () => {
    await runGoodPod();
    await endGoodPod();
    bench.board.voter.put(sensorPod("missing", { trial: { deadlineSeconds: 10 } }));
    await bench.pass(40_000);
    cutLink();
    await bench.runs("1");
    mendLink();
    expect(await failure("missing")).toMatchObject({ reason: "WentBackInVain" });
    bench.board.voter.remove("Pod default/sensor-missing");
    bench.board.voter.put(sensorPod("2", onTrial));
    await bench.runs("2");
    cutLink();
    await bench.runs("1");
    await bench.pass(80_000);
    bench.losePower();
    mendLink();
    expect(await failure("2")).toMatchObject({ reason: "WentBackInVain" });
  });

  it("is not blamed for a weak link, and becomes the good pod once it has run with a link", async () => {
    await switchTo("2");
    cutLink();
    await bench.runs("1");
    mendLink();
    await tryAgain("2", { trial: {} });
    await bench.runs("2");
    cutLink();
    await bench.pass(linkAwayAgainMs - 8_000);
    mendLink();
    await bench.pass(clearedMs + 8_000);
    cutLink();
    await bench.pass(2 * linkAwayAgainMs);
    expect([bench.images(), bench.restarts("sensor-2-again")]).toEqual([["sensor:2"], 0]);
    expect(JSON.stringify(await saved())).not.toContain("sensor:1");
  });

  it("is blamed for a second outage, even if its version has passed the rollout meanwhile", async () => {
    await switchTo("cuts");
    await tryAgain("cuts", { ...onTrial, trial: {} });
    expect(await failure("cuts-again")).toMatchObject({
      reason: "WentBack",
      message: expect.stringContaining("twice"),
    });
    expect(bench.images()).toEqual(["sensor:1"]);
  });

  it("runs on if it is the first version", async () => {
    bench.board.voter.put(sensorPod("cuts", onTrial));
    await bench.runs("cuts");
    const before = bench.containers();
    await bench.pass(200_000);
    expect(bench.containers()).toEqual(before);
  });

  it("is not blamed if it cannot change the board's network", async () => {
    await runGoodPod();
    await endGoodPod();
    bench.board.voter.put(sensorPod("2", { trial }));
    await bench.runs("2");
    cutLink();
    await bench.pass(2 * linkAwayMs);
    expect(bench.images()).toEqual(["sensor:2"]);
  });

  it("needs no stand-in while the old pod runs beside it", async () => {
    await runGoodPod();
    const [old] = bench.apps();
    bench.board.voter.put(sensorPod("cuts", { ...onTrial, container: { ...onTrial.container, ports: [] } }));
    await tryAgain("cuts", { ...onTrial, container: { ...onTrial.container, ports: [] } });
    expect(await failure("cuts-again")).toMatchObject({ reason: "WentBack" });
    expect(bench.apps()).toEqual([old]);
  });

  it("is undone if a voter's own link is all that is left", async () => {
    let lacksLeader = false;
    bench.board.options = { lacksLeader: () => lacksLeader };
    bench.losePower();
    await switchTo("2");
    lacksLeader = true;
    await bench.runs("1");
  });

  it("is undone although the disk takes no writes", async () => {
    await switchTo("cuts");
    bench.board.store.beforeKeeping = () => {
      throw new Error("no space left on device");
    };
    await bench.runs("1");
  });
});

describe("a stand-in", () => {
  it("has the host ports, the Services and the NetworkPolicies of the good pod, and shows in the board's health", async () => {
    const { board } = bench;
    const service = makeService("sensor");
    const policy = {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "closed", namespace: "default" },
      spec: { podSelector: {}, policyTypes: ["Ingress"] },
    };
    board.store.keepFleet({ upserts: [apiObject.parse(service)], removes: [] });
    await board.store.writeFleet();
    bench.losePower();
    board.voter.put(policy);
    await runGoodPod();
    await endGoodPod();
    board.voter.remove("NetworkPolicy default/closed");
    await bench.pass(2_000);
    cutLink();
    await bench.runs("1");
    await bench.pass(4_000);
    const [[uid = "", address] = []] = board.network.attached;
    expect(board.network.hostPorts.get(uid)).toMatchObject([{ port: 8080 }]);
    expect(board.services.at(-1)?.upserts).toMatchObject([{ endpoints: [{ address, ready: true }] }]);
    expect(board.policies.findLast(({ pods }) => pods !== undefined)?.pods).toMatchObject([{ address }]);
    mendLink();
    await bench.pass(4_000);
    expect(JSON.stringify(board.voter.nodes.at(-1))).toContain(
      "sensor-1, the last good pod of the DaemonSet default/sensor",
    );
  });

  it("brings back a link that the old pod provided, and again if the next pod does not", async () => {
    await runGoodPod();
    bench.world.hasLink = () => bench.images().includes("sensor:1");
    await endGoodPod();
    await bench.runs("1");
    await bench.pass(4_000);
    bench.board.voter.put(sensorPod("2", onTrial));
    await bench.runs("2");
    await tryAgain("2");
    expect(await failure("2-again")).toMatchObject({ reason: "WentBack" });
    expect([bench.images(), bench.world.runningMax]).toEqual([["sensor:1"], 1]);
  });

  it("runs until the images of the next pod are there", async () => {
    const { voter } = bench.board;
    await switchTo("cuts");
    await failure("cuts");
    voter.remove("Pod default/sensor-cuts");
    voter.put(sensorPod("missing", onTrial));
    await bench.pass(unwantedMs + 20_000);
    expect(bench.images()).toEqual(["sensor:1"]);
    expect(bench.statusOf("sensor-missing")?.containerStatuses?.[0]?.state.waiting?.reason).toBe("ErrImagePull");
    const download = Promise.withResolvers<void>();
    bench.world.download = download.promise;
    voter.remove("Pod default/sensor-missing");
    voter.put(sensorPod("3", onTrial));
    await bench.pass(20_000);
    expect(bench.images()).toEqual(["sensor:1"]);
    download.resolve();
    await bench.runs("3");
    expect(bench.world.runningMax).toBe(1);
  });

  it("ends when the DaemonSet sends no further pod", async () => {
    await switchTo("cuts");
    await failure("cuts");
    bench.board.voter.remove("Pod default/sensor-cuts");
    const tookMs = await bench.until("it has ended", () => bench.engine.containers.length === 0);
    expect(tookMs).toBeGreaterThanOrEqual(unwantedMs);
    expect(await saved()).toEqual([]);
  });
});

it("a version that cuts the link is undone, and the next one runs, with a power cut before any step", async () => {
  let cuts = 0;
  for (; ; cuts += 1) {
    const { world, board } = bench;
    await runGoodPod();
    world.cutAt = world.changes + cuts + 1;
    await endGoodPod();
    board.voter.put(sensorPod("cuts", onTrial));
    await tryAgain("cuts");
    expect(await failure("cuts-again"), `cut ${cuts}`).toMatchObject({ reason: "WentBack" });
    await bench.runs("1");
    const metadata = { ...deleted, name: "sensor-cuts-again", uid: "uid-sensor-cuts-again" };
    board.voter.put({ ...sensorPod("cuts", { ...onTrial, metadata }), status: bench.statusOf(metadata.name) });
    await bench.until("the failed pod is gone", () => board.voter.isGone(metadata.uid));
    board.voter.remove(`Pod default/${metadata.name}`);
    board.voter.put(sensorPod("3", onTrial));
    await bench.runs("3");
    expect(world.runningMax, `cut ${cuts}`).toBe(1);
    if (world.boots === 0) break;
    await board.remove();
    bench = await rolloutBench();
  }
  expect(cuts).toBeGreaterThan(20);
}, 300_000);
