import { expect, it } from "vitest";
import type { HealthRow } from "#lib/parts/fault.ts";
import { voterOnlyTroubles } from "./voter-only-troubles.ts";

const nowMs = Date.UTC(2027, 0, 2);
const full: HealthRow = {
  part: "hardware",
  reason: "DiskNearlyFull",
  message: "the disk is 97 % full",
  remedy: "free some space",
  condition: "Degraded",
  since: "2027-01-01T00:00:00Z",
};
const troublesOf = (health: readonly HealthRow[], silentSinceMs?: number) =>
  voterOnlyTroubles({ node: "nas", voterId: "nas.00000001", version: "0.6.0", health, silentSinceMs }, nowMs).troubles;

it("a voter-only machine that is heard has only the problems that it reports", () => {
  expect(troublesOf([])).toEqual([]);
  expect(troublesOf([full])).toEqual([
    [
      "hardware-disknearlyfull",
      { severity: "warning", title: "nas: the disk is 97 % full", advice: "Free some space" },
    ],
  ]);
});

it("one that is silent is offline, which is critical after five minutes", () => {
  expect(troublesOf([full], nowMs - 30_000)).toMatchObject([["offline", { severity: "warning" }]]);
  expect(troublesOf([], nowMs - 300_000)).toMatchObject([["offline", { severity: "critical" }]]);
});
