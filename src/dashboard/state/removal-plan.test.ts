import { expect, it } from "vitest";
import type { FleetVoters } from "#protocol/operations-exchange.ts";
import { planRemovalStep } from "./removal-plan.ts";

/** The first voter leads. */
function buildFleet(names: readonly string[], isLeadersAnswer = true): FleetVoters {
  const voters = names.map((node, index) => ({
    id: `${node}.00000001`,
    node,
    address: `10.0.0.${index + 1}:8883`,
    role: "voter" as const,
    leader: index === 0,
    ...(isLeadersAnswer && { matchIndex: 9 - index, lag: index }),
  }));
  return { fleet: "farm", term: 1, leaderApi: "10.0.0.1:6443", voters, invited: [] };
}

const three = ["b1", "b2", "b3"];

it.each([
  ["a board that does not vote, on any voter", "b4", buildFleet(three, false), "", { type: "remove", isVoter: false }],
  ["the only voter", "b1", buildFleet(["b1"]), "", { why: expect.stringContaining("only voter") }],
  ["a voter while another is away", "b2", buildFleet(three), "b3", { why: expect.stringContaining("majority") }],
  ["a voter that is away", "b3", buildFleet(three), "b3", { voterWarning: expect.stringContaining("two voters") }],
  ["a voter, on a follower", "b2", buildFleet(three, false), "", { type: "askLeader", leader: "b1" }],
  ["the leader", "b1", buildFleet(three), "", { type: "handOver", successor: "b2" }],
])("plans the removal of %s", (_, node, fleet, away, step) => {
  expect(planRemovalStep(node, fleet, (name) => name !== away)).toMatchObject(step);
});
