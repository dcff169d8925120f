import pLimit from "p-limit";
import { expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { createInitialPlan } from "../../contract/copy-plan.ts";
import { CopySender } from "./copy-sender.ts";

it.each([
  ["ECONNREFUSED", 0],
  ["EHOSTUNREACH", 1],
])("a move whose target answers with %s for a minute has %i failures", async (code, count) => {
  const clock = new VirtualClock();
  const context: Loose = {
    clock,
    log: silentLogger,
    positions: { judge: async () => ({}) },
    dial: () => Promise.reject(Object.assign(new Error(code), { code })),
  };
  const volume = { name: "db", claim: { name: "db" }, plan: { ...createInitialPlan("b1"), moveTo: "b2" } };
  const shipment: Loose = { keeper: "b2", volumes: [volume] };
  const options: Loose = { shipment, passes: pLimit(1), knownOf: () => ({}), onChange: () => {} };
  const sender = new CopySender(context, options);
  await passTime(clock, 60_000, 1_000);
  expect(sender.failures.size).toBe(count);
  await passTime(clock, 240_000, 1_000);
  expect(sender.failures.size).toBe(1);
  await sender.stop();
});
