import { afterEach, beforeEach, expect, it } from "vitest";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { type RolloutBench, rolloutBench, sensorPod } from "#test/support/capabilities/rollouts/board/rollout-bench.ts";
import { type StopRequest, stopRequest } from "../contract/not-now.ts";
import { mayStopCondition } from "../contract/not-now-names.ts";

let bench: RolloutBench;
let exitCode: number | "hangs";
let questions: number;
let question: Readonly<Record<string, string>>;

beforeEach(async () => {
  bench = await rolloutBench();
  exitCode = 1;
  questions = 0;
  question = { "bramble.io/may-stop-command": "idle", "bramble.io/may-stop-limit": "10m" };
  Object.assign(bench.engine, {
    exec() {
      questions += 1;
      return exitCode === "hangs" ? new Promise(() => {}) : Promise.resolve({ exitCode, output: "card 4711" });
    },
  });
  put();
  await bench.runs("1");
});
afterEach(() => bench.board.remove());

function put(request?: Omit<StopRequest, "cause">, metadata: object = {}, spec: object = {}): void {
  const annotations = { ...question, ...(request && stopRequest.entry({ cause: "template", ...request })) };
  const pod = sensorPod("1", { metadata: { annotations, ...metadata } });
  bench.board.voter.put({ ...pod, spec: { ...Object(pod["spec"]), ...spec } });
}
const deleted = () => ({ deletionTimestamp: formatTime(bench.clock.nowMs() + 1_000), deletionGracePeriodSeconds: 1 });
const condition = () => findCondition(bench.reported("1").status.conditions, mayStopCondition);
const answers = (reason: string | undefined) => bench.until(`${reason}`, () => condition()?.reason === reason, 900_000);
const stops = () => bench.until("the pod has ended", () => bench.apps().length === 0, 20_000);
const reports = () => bench.board.voter.items.filter(({ type }) => type === "podStatus").length;

it("asks only while there is a request, and reports only changes", async () => {
  await bench.pass(60_000);
  expect(questions).toBe(0);
  put({});
  await answers("Busy");
  expect(condition()?.message).toBe('the container main says "not now", for at most 10 minutes');
  const before = reports();
  await bench.pass(60_000);
  expect([questions > 5, reports()]).toEqual([true, before]);
  exitCode = 0;
  await answers("Free");
  put();
  await answers(undefined);
  questions = 0;
  await bench.pass(60_000);
  expect(questions).toBe(0);
});

it.each([
  ["hangs", "none within 10 seconds"],
  [127, "its command is missing"],
  [139, "crashed with exit code 139"],
] as const)("takes a command that ends with %s for a no, until the limit", async (code, why) => {
  exitCode = code;
  put({});
  await answers("Unanswered");
  expect(condition()?.message).toContain(why);
  expect(await answers("LimitReached")).toBeGreaterThan(580_000);
  put({ turn: 1 }, deleted());
  await stops();
});

it("has the whole limit again after `compose restart`", async () => {
  put({});
  await answers("LimitReached");
  question = { ...question, ...containerOrderAnnotation.entry({ action: "restart", serial: "1" }) };
  put();
  await answers(undefined);
  put({});
  expect(await answers("LimitReached")).toBeGreaterThan(580_000);
});

it("counts the limit on over a withdrawn request, a power cut and a lost link", async () => {
  put({});
  await answers("Busy");
  await bench.pass(200_000);
  put();
  await answers(undefined);
  put({});
  await bench.pass(100_000);
  bench.losePower();
  bench.world.hasLink = () => false;
  await bench.pass(100_000);
  bench.world.hasLink = () => true;
  const leftMs = await answers("LimitReached");
  expect(leftMs).toBeGreaterThan(150_000);
  expect(leftMs).toBeLessThan(230_000);
});

it("asks again when the deletion arrives, and after a no waits for another turn", async () => {
  exitCode = 0;
  put({ passesTurn: true });
  await answers("Free");
  const before = bench.containers();
  const deletion = deleted();
  exitCode = 1;
  put({ passesTurn: true, turn: 1 }, deletion);
  await answers("Busy");
  await bench.board.stopAgent();
  exitCode = 0;
  await bench.board.startAgent();
  bench.board.voter.connect();
  await answers("Free");
  await bench.pass(60_000);
  expect([bench.containers(), condition()?.message]).toEqual([before, "passed turn 1: the container main may stop"]);
  expect(findCondition(bench.reported("1").status.conditions, "bramble.io/PassedTurn")?.message).toBe("1");
  put({ passesTurn: true, turn: 2 }, deletion);
  await stops();
});

it("keeps a pod whose deadline restarts it for new values, until it is free", async () => {
  put({});
  await answers("Busy");
  question = { ...question, "bramble.io/values-restarting": "true" };
  put({ turn: 1 }, {}, { activeDeadlineSeconds: 1 });
  await bench.pass(60_000);
  expect(bench.apps()).toHaveLength(1);
  exitCode = 0;
  await stops();
});

it("does not delay a deletion that is no update's turn", async () => {
  put({});
  await answers("Busy");
  put({}, deleted());
  await stops();
});

it("stops a kept pod when its request is withdrawn", async () => {
  put({});
  await answers("Busy");
  const deletion = deleted();
  put({ turn: 1, passesTurn: true }, deletion);
  await bench.pass(30_000);
  expect(bench.apps()).toHaveLength(1);
  put(undefined, deletion);
  await stops();
});

it("is not held by a container that does not run", async () => {
  put({});
  await answers("Busy");
  Object.assign(bench.engine, { start: () => Promise.reject(new Error("no such program")) });
  await bench.engine.stop(bench.apps()[0]?.id ?? "", 0);
  await answers("NotRunning");
});
