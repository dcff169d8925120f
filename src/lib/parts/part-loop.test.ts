import { expect, it } from "vitest";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { pulseMs } from "../clock.ts";
import { silentLogger } from "../logger.ts";
import { type Part, PartLoop } from "./part-loop.ts";

function board() {
  const clock = new VirtualClock(0);
  const logged: unknown[] = [];
  const context = partContext(clock, { ...silentLogger, warn: (_, fields) => logged.push(fields?.["cause"]) });
  const failure = { reason: "Failed", message: "it does not work", remedy: "mend it", condition: "Degraded" } as const;
  return {
    ...context,
    logged,
    messages: () => context.health.rows.map(({ part, message }) => `${part}: ${message}`),
    start(name: string, part: Partial<Part>) {
      const loop = new PartLoop({ name, failure, reconcile: async () => ({}), ...part }, context);
      loop.wake();
      return loop;
    },
    async pass(seconds: number) {
      for (let steps = 0; steps < seconds * 2; steps += 1) {
        await new Promise(setImmediate);
        clock.advance(500);
      }
      await new Promise(setImmediate);
    },
  };
}

it("a part that throws at every try is reported, is tried less and less often, and floods no log", async () => {
  const { start, pass, messages, logged } = board();
  let tries = 0;
  let isBroken = true;
  start("services", {
    async reconcile() {
      tries += 1;
      if (isBroken) throw new Error(`try ${tries}`);
      return {};
    },
  });
  await pass(11);
  expect(messages()).toEqual(["services: it does not work: try 4"]);
  await pass(600);
  expect(tries).toBeLessThan(50);
  expect(logged).toEqual([1, 2, 4, 8, 16, 32].map((count) => `try ${count}`));
  isBroken = false;
  await pass(20);
  expect(messages()).toEqual([]);
});

it("a fault does not repeat its message if the error begins with it", async () => {
  const { start, pass, messages } = board();
  start("engine", { reconcile: () => Promise.reject(new Error("it does not work: ECONNREFUSED")) });
  await pass(11);
  expect(messages()).toEqual(["engine: it does not work: ECONNREFUSED"]);
});

it("damage that the probe finds is repaired, counted, and no fault", async () => {
  const { start, pass, messages, health } = board();
  let isUp = true;
  const reconcile = async (damage: string | undefined) => {
    isUp ||= damage === "the link was down";
    return {};
  };
  start("mesh", { reconcile, probe: { everyMs: pulseMs, run: () => (isUp ? undefined : "the link was down") } });
  await pass(5);
  isUp = false;
  await pass(1);
  expect([isUp, health.repairs.get("mesh")]).toEqual([true, 1]);
  await pass(30);
  expect(messages()).toEqual([]);
});

it("damage that an ordinary step would repair before the next probe is counted, too", async () => {
  const { start, pass, health } = board();
  let isUp = true;
  const reconcile = async () => {
    isUp = true;
    return {};
  };
  const run = () => (isUp ? undefined : "the link was down");
  const loop = start("mesh", { reconcile, probe: { everyMs: pulseMs, runsBeforeReconcile: true, run } });
  await pass(5);
  isUp = false;
  loop.wake();
  await pass(1);
  expect([isUp, health.repairs.get("mesh")]).toEqual([true, 1]);
});

it("a repair is counted even if other damage comes while it runs", async () => {
  const { start, pass, health } = board();
  const damages: string[] = [];
  start("mesh", { reconcile: async () => void damages.shift(), probe: { everyMs: pulseMs, run: () => damages[0] } });
  await pass(1);
  damages.push("the link was down", "the rules were gone");
  await pass(15);
  expect([damages, health.repairs.get("mesh")]).toEqual([[], 1]);
});

it("a repair that does not help is a fault, and no repair", async () => {
  const { start, pass, messages, health } = board();
  start("mesh", { probe: { everyMs: pulseMs, run: () => "the link was down" } });
  await pass(15);
  expect(messages()).toEqual(["mesh: it does not work: the link was down, and a repair did not help"]);
  expect(health.repairs.size).toBe(0);
});

it("a probe or a step that hangs is reported, and holds up neither other parts nor the probe's own", async () => {
  const { start, pass, messages } = board();
  const never = () => new Promise<never>(() => {});
  let calls = 0;
  let probes = 0;
  const reconcile = async () => {
    calls += 1;
    return {};
  };
  const run = () => {
    probes += 1;
    return never();
  };
  const names = start("names", { reconcile, probe: { everyMs: pulseMs, run } });
  start("disk", { reconcile: never });
  await pass(135);
  expect(messages()).toEqual([
    "names: a probe of the part names has not ended within 20 s",
    "disk: a step of the part disk has not ended within 120 s",
  ]);
  expect([calls, probes]).toEqual([1, 1]);
  names.wake();
  await names.stop();
  expect(calls).toBe(2);
});

it("wakes during a call lead to one further call, and a part that is not in use has no timer", async () => {
  const { start, pass, clock } = board();
  let calls = 0;
  const reconcile = async () => {
    calls += 1;
    return {};
  };
  const loop = start("ingress", { reconcile, probe: { everyMs: pulseMs, isNeeded: () => false, run: () => "broken" } });
  for (let wakes = 0; wakes < 5; wakes += 1) loop.wake();
  await pass(5);
  expect(calls).toBe(2);
  expect(clock).toHaveProperty("pending", 0);
});
