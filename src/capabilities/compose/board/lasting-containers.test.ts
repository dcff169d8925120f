/** How long the container of a Compose service lasts, on a real agent with a simulated engine. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { boardRestartsOf, containersKeptCondition } from "#api/kinds/pod-disruption.ts";
import { type ContainerOrder, containerOrderAnnotation } from "#api/rules/container-order.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { convertToPod } from "#test/support/capabilities/compose/contract/converted.ts";
import { passTime } from "#test/support/lib/pass-time.ts";

let bench: AgentBench;
let canStart: (spec: RuntimeContainerSpec) => boolean;
let commands: string[];
let service: string;
let serial: number;

beforeEach(async () => {
  canStart = () => true;
  commands = [];
  serial = 0;
  bench = await agentBench({
    images: ["plain"],
    hasProgram: (spec) => canStart(spec),
    exec(_, command) {
      commands.push(command.join(" "));
      return { exitCode: 0, output: "" };
    },
  });
  bench.board.voter.put(nodeObject);
  await bench.board.startAgent();
  bench.board.voter.connect();
});
afterEach(() => bench.board.remove());

function putPod(annotations: Record<string, string> = {}): void {
  const { metadata, spec, secrets } = convertToPod(`services: {a: {image: plain, ${service}}}`);
  bench.board.voter.put(
    ...secrets,
    podObject("pod", spec, { annotations: { ...metadata.annotations, ...annotations } }),
  );
}

/** Returns the engine's id of the container. */
async function run(keys = "restart: always"): Promise<string> {
  service = keys;
  putPod();
  return untilRuns(0);
}

function order(action: ContainerOrder["action"]): void {
  serial += 1;
  putPod(containerOrderAnnotation.entry({ action, serial: `${serial}` }));
}

const findRunning = (role = "app") => bench.running().find(({ labels }) => labels[label.role] === role)?.id;
const readStatus = () => bench.statusOf("pod")?.containerStatuses?.[0];
const findLoss = () => bench.statusOf("pod")?.conditions?.find(({ type }) => type === containersKeptCondition)?.message;
const waitTenMinutes = () => passTime(bench.clock, 600_000, 30_000);

async function untilRuns(restarts: number): Promise<string> {
  const runs = () => readStatus()?.restartCount === restarts && readStatus()?.ready === true;
  await bench.advanceUntil(`it runs after ${restarts} restarts`, () => runs() && findRunning() !== undefined);
  return findRunning() ?? "";
}

async function cutPower(meanwhile = async () => {}): Promise<void> {
  const { board, engine } = bench;
  await board.stopAgent();
  engine.losePower();
  engine.comeBack();
  await meanwhile();
  board.facts = { ...board.facts, bootId: `${board.facts.bootId}+` };
  await board.startAgent();
  board.voter.connect();
}

it("starts the same container after each crash, with its count, last state, back-off and hook", async () => {
  const id = await run("restart: always, post_start: [{command: [greet]}]");
  bench.engine.exit(id, 3);
  expect(await untilRuns(1)).toBe(id);
  expect(readStatus()).toMatchObject({ containerID: `docker://${id}`, lastState: { terminated: { exitCode: 3 } } });
  bench.engine.exit(id, 4);
  await bench.advanceUntil("it backs off", () => readStatus()?.state.waiting?.reason === "CrashLoopBackOff");
  expect(await untilRuns(2)).toBe(id);
  expect(readStatus()?.lastState.terminated?.exitCode).toBe(4);
  expect(commands.filter((command) => command.includes("POST_START"))).toHaveLength(3);
  expect(bench.engine.containers).toHaveLength(2);
  bench.board.voter.remove("Pod default/pod");
  await bench.advanceUntil("nothing is left", () => bench.engine.containers.length === 0);
});

it("starts the same container at the same address after each power cut, which is no crash", async () => {
  const id = await run();
  const address = bench.statusOf("pod")?.podIP;
  for (const restarts of [1, 2]) {
    await cutPower();
    expect(await untilRuns(restarts)).toBe(id);
    expect(readStatus()?.lastState.terminated?.reason).toBe("BoardRestarted");
    expect(boardRestartsOf({ status: bench.statusOf("pod") ?? {} })).toBe(restarts);
    expect(bench.board.network.attached.size).toBe(1);
  }
  expect(bench.statusOf("pod")?.podIP).toBe(address);
  expect(findLoss()).toBeUndefined();
});

it("keeps the container when its sandbox is stopped", async () => {
  const id = await run();
  await bench.engine.stop(findRunning("sandbox") ?? "", 0);
  expect(await untilRuns(1)).toBe(id);
});

it("keeps a container that was created without the labels of a lasting one, as by 0.9.0", async () => {
  service = "restart: always";
  bench.board.voter.put(podObject("pod", convertToPod(`services: {a: {image: plain, ${service}}}`).spec));
  const id = await untilRuns(0);
  putPod();
  await waitTenMinutes();
  expect(readStatus()?.restartCount).toBe(0);
  await cutPower();
  expect(await untilRuns(1)).toBe(id);
});

it("replaces the container of a plain pod", async () => {
  bench.board.voter.put(podObject("pod", { containers: [{ name: "a", image: "plain", imagePullPolicy: "Never" }] }));
  const id = await untilRuns(0);
  bench.engine.exit(id, 1);
  expect(await untilRuns(1)).not.toBe(id);
});

describe("a container that cannot be started again", () => {
  it("is replaced if a new one starts, and the pod reports the loss", async () => {
    const id = await run();
    const { name } = bench.engine.specOf(id);
    canStart = (spec) => spec.name !== name;
    bench.engine.exit(id, 1);
    const second = await untilRuns(1);
    expect(second).not.toBe(id);
    expect(findLoss()).toMatch(/^a got a new container, because the engine could not start .*not found.* are lost/);
    expect(bench.board.recordedReasons).toContain("ContainerReplaced");
    bench.engine.exit(second, 1);
    expect(await untilRuns(2)).toBe(second);
    expect(await bench.engine.inspect(id)).toBeUndefined();
  });

  it("is kept while a new one does not start either", async () => {
    const id = await run();
    canStart = () => false;
    bench.engine.exit(id, 1);
    await waitTenMinutes();
    expect(readStatus()?.state.waiting?.reason).toBe("RunContainerError");
    await cutPower();
    await waitTenMinutes();
    canStart = () => true;
    expect(await untilRuns(1)).toBe(id);
    expect(findLoss()).toBeUndefined();
  });

  it.each([
    ["sandbox", /sandbox was removed/],
    ["app", /former one was removed/],
  ])("is reported if somebody has removed the %s container", async (role, cause) => {
    const id = await run();
    const removed = findRunning(role) ?? "";
    await cutPower(() => bench.engine.remove(removed));
    await bench.advanceUntil("the loss is reported", () => findLoss() !== undefined);
    expect(findLoss()).toMatch(cause);
    expect([id, undefined]).not.toContain(findRunning());
  });

  it.each([false, true])("does not start with variables that have changed; created by 0.9.0: %s", async (isOld) => {
    const putValue = (value: string) =>
      bench.board.voter.put({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "values", namespace: "default" },
        data: { LIMIT: value },
      });
    putValue("1");
    const { metadata, spec } = convertToPod("services: {a: {image: plain}}");
    spec.containers[0].envFrom = [{ configMapRef: { name: "values" } }];
    bench.board.voter.put(podObject("pod", spec, isOld ? {} : metadata));
    const id = await untilRuns(0);
    bench.board.voter.put(podObject("pod", spec, metadata));
    putValue("2");
    await waitTenMinutes();
    bench.engine.exit(id, 1);
    expect(bench.engine.specOf(await untilRuns(1)).env).toContain("LIMIT=2");
    expect(findLoss()).toMatch(/variables/);
  });
});

describe("an order", () => {
  it("stops the container, also over a power cut, until another one starts it", async () => {
    const id = await run();
    order("stop");
    await bench.advanceUntil("it has stopped", () => readStatus()?.state.terminated?.reason === "Stopped");
    await cutPower();
    await waitTenMinutes();
    expect(findRunning()).toBeUndefined();
    expect(bench.conditionsOf("pod")["Ready"]).toBe("True");
    order("start");
    expect(await untilRuns(1)).toBe(id);
  });

  it("restarts the container once, which counts as no crash", async () => {
    const id = await run("expose: [80]");
    for (const restarts of [1, 2]) {
      order("restart");
      expect(await untilRuns(restarts)).toBe(id);
    }
    await bench.board.stopAgent();
    await bench.board.startAgent();
    bench.board.voter.connect();
    await waitTenMinutes();
    expect(readStatus()?.restartCount).toBe(2);
    expect(boardRestartsOf({ status: bench.statusOf("pod") ?? {} })).toBe(2);
  });

  it("starts a container that its restart policy has left ended, and only once", async () => {
    const id = await run('restart: "no", expose: [80]');
    bench.engine.exit(id, 1);
    await waitTenMinutes();
    expect(findRunning()).toBeUndefined();
    order("start");
    expect(await untilRuns(1)).toBe(id);
    bench.engine.exit(id, 1);
    await waitTenMinutes();
    expect(findRunning()).toBeUndefined();
  });
});
