import { expect, it, onTestFinished } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { label } from "./observed-pod.ts";
import { mayShareData } from "./shared-data.ts";

const containers = [{ name: "main", image: "busybox:test", volumeMounts: [{ name: "data", mountPath: "/data" }] }];
const withVolume = (name: string, source: object) =>
  podObject(name, { containers, volumes: [{ name: "data", ...source }] });
const claim = (claimName: string, readOnly = false) => ({ persistentVolumeClaim: { claimName, readOnly } });
const nfs = { nfs: { server: "nas", path: "/data" } };

it.each([
  [claim("rows"), claim("rows"), true],
  [claim("rows"), claim("photos"), false],
  [claim("rows"), claim("rows", true), false],
  [nfs, nfs, true],
  [{ hostPath: { path: "/srv" } }, { hostPath: { path: "/srv" } }, true],
  [claim("rows"), undefined, true],
  [{ emptyDir: {} }, undefined, false],
  [{ emptyDir: {} }, { emptyDir: {} }, false],
])("pods with %j and %j share data: %s", (one, other, isShared) => {
  const toPod = (source: object) => podResource.schema.parse(withVolume("any", source));
  expect(mayShareData(toPod(one), other && toPod(other))).toBe(isShared);
});

it("a restored fleet's pod waits for the writer that it replaces", async () => {
  const bench = await agentBench();
  const { board, engine, clock } = bench;
  const shutdown = Promise.withResolvers<void>();
  onTestFinished(() => {
    shutdown.resolve();
    return board.remove();
  });
  const stop = engine.stop.bind(engine);
  engine.stop = (id, graceSeconds) => shutdown.promise.then(() => stop(id, graceSeconds));
  const runningPods = () => new Set(bench.running().map(({ labels }) => labels[label.uid]));
  board.voter.put(nodeObject, withVolume("newer", nfs));
  await board.startAgent();
  board.voter.connect();
  await bench.settled("newer", "Running");

  board.voter.remove("Pod default/newer");
  board.voter.put(withVolume("restored", nfs), podObject("unrelated"));
  await bench.settled("unrelated", "Running");
  await passTime(clock, 500, 50);
  expect(runningPods()).toEqual(new Set(["uid-newer", "uid-unrelated"]));

  shutdown.resolve();
  await bench.settled("restored", "Running");
  expect(runningPods()).not.toContain("uid-newer");
});
