import { expect, it } from "vitest";
import { type FleetSight, judgeFleet } from "./judge-fleet.ts";

const well: FleetSight = {
  isConnected: true,
  isLoaded: true,
  isPartial: false,
  lacksLeader: false,
  problems: [],
  boards: ["ready", "ready"],
  verdicts: [{ state: "Running" }, { state: "Stopped" }],
};

it.each<[Partial<FleetSight>, string, string]>([
  [{}, "good", "All is well"],
  [{ isPartial: true }, "quiet", "No trouble in the part that you see"],
  [{ isPartial: true, verdicts: [{ state: "Down" }] }, "warning", "Not all is well"],
  [{ isLoaded: false }, "quiet", "Checking…"],
  [{ isConnected: false }, "quiet", "The present state is unknown"],
  [{ lacksLeader: true }, "bad", "The fleet has no leader."],
  [{ boards: ["ready", "silent"] }, "warning", "Not all is well"],
  [{ verdicts: [{ state: "Unknown" }] }, "warning", "Not all is well"],
  [{ problems: [{ severity: "warning" }, { severity: "critical" }] }, "bad", "2 problems need you"],
])("a fleet with %j is %s: %s", (difference, tone, words) => {
  expect(judgeFleet({ ...well, ...difference })).toMatchObject({ tone, words });
});
