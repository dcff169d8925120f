import { expect, it } from "vitest";
import { evaluateTrial } from "./trial.ts";

it.each([
  ["RulesRefused", "giveUp"],
  ["ResolverSilent", "confirm"],
  ["UnderVoltage", "confirm"],
  ["Hot", "confirm"],
  ["ProxyCutsConnections", "confirm"],
  ["RelayUnreachable", "giveUp"],
  ["OnePortOnly RelayUnreachable", "confirm"],
])("a trial in which the fault %s begins ends with %s", (reasons, type) => {
  const fault = { part: "a part", message: "", remedy: "", condition: "Degraded", since: "" } as const;
  const faults = reasons.split(" ").map((reason) => ({ ...fault, reason }));
  const board = { reachesFleet: true, hasEngine: true, faults, pods: [], uptimeMs: 76_000 };
  expect(evaluateTrial("program", { note: "" }, board).type).toBe(type);
});
