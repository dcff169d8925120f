import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";

const claim = { namespace: "default", name: "data" };
const logs = { namespace: "default", name: "logs" };
let bench: AgentBench;
let commands: string[];

const paused = () => bench.engine.containers.filter((one) => one.isPaused).map(({ labels }) => labels[label.container]);

async function start(annotations: Record<string, string> = {}): Promise<void> {
  const image = "busybox:test";
  const livenessProbe = { exec: { command: ["probe"] }, periodSeconds: 1, failureThreshold: 1 };
  const pod = podObject("db", {
    volumes: [
      { name: "data", persistentVolumeClaim: { claimName: "data" } },
      { name: "logs", persistentVolumeClaim: { claimName: "logs" } },
    ],
    containers: [
      { name: "writer", image, livenessProbe, volumeMounts: [{ name: "data", mountPath: "/data" }] },
      { name: "reader", image, volumeMounts: [{ name: "data", mountPath: "/data", readOnly: true }] },
      { name: "other", image, volumeMounts: [{ name: "logs", mountPath: "/logs" }] },
    ],
  });
  const volume = { claimRef: claim, local: { path: "pv" } };
  const objects = [
    { ...pod, metadata: { ...pod.metadata, annotations } },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: claim, spec: { volumeName: "pv" } },
    { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv" }, spec: volume },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: logs, spec: { volumeName: "pv-logs" } },
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "pv-logs" },
      spec: { claimRef: logs, local: { path: "pv-logs" } },
    },
  ];
  bench.board.voter.put(nodeObject, ...objects);
  await bench.board.startAgent();
  bench.board.voter.connect();
  await eventually("all containers run", () => bench.running().length === 4);
}

/** A pause whose last pass lasts until `finish`. */
async function startPause(claims = [claim]) {
  const pass = Promise.withResolvers<string>();
  const result = bench.board.agent.claims.runWhilePaused(claims, () => pass.promise);
  result.catch(() => {});
  await eventually("the writer is paused", () => paused().length > 0);
  return { result, finish: pass.resolve, fail: pass.reject };
}

beforeEach(async () => {
  commands = [];
  bench = await agentBench({
    exec(_, command) {
      if (command[0] !== "probe") commands.push(command.join(" "));
      return command.includes("fail") ? { exitCode: 1, output: "database is locked\n" } : { exitCode: 0, output: "" };
    },
  });
});
afterEach(() => bench.board.remove());

const hooks = { "bramble.io/before-copy": "flush", "bramble.io/after-copy": '["go", "on"]' };

it("pauses only the writers, between the hooks, and their probes do not fail meanwhile", async () => {
  await start(hooks);
  const before = bench.containers();
  const { result, finish } = await startPause();
  expect([paused(), commands]).toEqual([["writer"], ["/bin/sh -c flush"]]);
  let seconds = 0;
  await bench.advanceUntil("many probes were due", () => ++seconds > 10);
  finish("done");
  expect(await result).toBe("done");
  expect([paused(), commands.at(-1)]).toEqual([[], "go on"]);
  await bench.advanceUntil("probes have run again", () => ++seconds > 15);
  expect(bench.containers()).toEqual(before);
});

it("covers several claims with one pause, and runs the pod's hooks once", async () => {
  await start(hooks);
  const { result, finish } = await startPause([claim, logs]);
  await eventually("both writers are paused", () => paused().length === 2);
  expect(paused().sort()).toEqual(["other", "writer"]);
  finish("done");
  await result;
  expect([paused(), commands]).toEqual([[], ["/bin/sh -c flush", "go on"]]);
});

it("resumes the writers when the last pass fails, takes too long, or the agent stops", async () => {
  await start();
  const failing = await startPause();
  failing.fail(new Error("the link is lost"));
  await expect(failing.result).rejects.toThrow("the link is lost");
  expect(paused()).toEqual([]);
  const slow = await startPause();
  await passTime(bench.clock, 60_000);
  await expect(slow.result).rejects.toThrow("longer than the 60 s");
  expect(paused()).toEqual([]);
  await startPause();
  await bench.board.stopAgent();
  expect(paused()).toEqual([]);
});

it("makes no pass after a hook that fails, and still runs the other hook", async () => {
  await start({ ...hooks, "bramble.io/before-copy": "fail" });
  await expect(bench.board.agent.claims.runWhilePaused([claim], () => expect.unreachable())).rejects.toThrow(
    "the hook bramble.io/before-copy of pod db failed: command ended with 1; the pod's events have its output",
  );
  expect(commands.at(-1)).toBe("go on");
});

it("refuses a pass during which a writer has started", async () => {
  await start();
  const { result, finish } = await startPause();
  bench.engine.exit(bench.engine.containers.find(({ isPaused }) => isPaused)?.id ?? "", 137);
  await eventually("it has ended", () => bench.running().length === 3);
  await bench.advanceUntil("it runs again", () => bench.running().length === 4);
  finish("torn");
  await expect(result).rejects.toThrow("has started during the last pass");
});

it("holds up no other pause with a last pass that pauses nothing", async () => {
  await start(hooks);
  const pass = Promise.withResolvers<string>();
  const unused = bench.board.agent.claims.runWhilePaused([{ namespace: "default", name: "idle" }], () => pass.promise);
  const { result, finish } = await startPause();
  finish("first");
  expect(await result).toBe("first");
  pass.resolve("second");
  expect(await unused).toBe("second");
});

it("undoes the pause and the hook that a crash has left", async () => {
  await start(hooks);
  await bench.board.stopAgent();
  const before = bench.containers();
  await bench.engine.pause(bench.running().find(({ labels }) => labels[label.container] === "writer")?.id ?? "");
  await bench.board.startAgent();
  await eventually("the hook has run", () => commands.includes("go on"));
  expect([paused(), bench.containers()]).toEqual([[], before]);
});
