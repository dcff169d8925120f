import { expect, it } from "vitest";
import { evaluateTrial } from "./trial.ts";

it.each([
  ["RulesRefused", "giveUp"],
  ["ResolverSilent", "confirm"],
  ["UnderVoltage", "confirm"],
  ["Hot", "confirm"],
])("a trial in which the fault %s begins ends with %s", (reason, type) => {
  const fault = { part: "a part", reason, message: "", remedy: "", condition: "Degraded", since: "" } as const;
  const board = { reachesFleet: true, hasEngine: true, faults: [fault], pods: [], uptimeMs: 76_000 };
  expect(evaluateTrial("program", { note: "" }, board).type).toBe(type);
});
