import { describe, expect, it } from "vitest";
import { outranks, type SurveyedVoter, whyNotRecoverable } from "./plan.ts";

const up = (node: string, more: Partial<SurveyedVoter> = {}): SurveyedVoter => ({
  node,
  votes: true,
  answers: true,
  hasLeader: false,
  log: { term: 3, index: 70 },
  ...more,
});
const down = (node: string, more: Partial<SurveyedVoter> = {}) => up(node, { answers: false, log: undefined, ...more });
const threeDown = [down("b3"), down("b4"), down("b5")];

describe("a recovery", () => {
  it.each([
    ["one of three is left", [down("b1"), down("b3")]],
    ["one of two is left", [down("b1")]],
    ["only a learner answers too", [up("b1", { votes: false }), down("b3"), down("b4")]],
    ["another survivor has the same log", [up("b1"), ...threeDown]],
    ["another survivor has a longer log of an earlier term", [up("b1", { log: { term: 2, index: 90 } }), ...threeDown]],
  ])("is allowed if %s", (_, others) => {
    expect(whyNotRecoverable(up("b2"), others)).toBeUndefined();
  });

  it.each([
    ["a majority answers without a leader", [up("b1"), down("b3")], "a majority of the voters answers (b1, b2)"],
    ["another voter has recovered the fleet", [down("b1", { hasLeader: true }), down("b3")], "as b1 confirms"],
    ["another survivor has more", [up("b1", { log: { term: 3, index: 71 } }), ...threeDown], "b1 has survived too"],
    [
      "another survivor's log is unknown",
      [up("b1", { log: undefined, logFailure: "no answer" }), ...threeDown],
      "did not tell whether it has later changes than b2 (no answer)",
    ],
  ])("is refused if %s", (_, others, why) => {
    expect(whyNotRecoverable(up("b2"), others)).toContain(why);
  });

  it("is refused on a voter with a leader, even if no other API answers", () => {
    expect(whyNotRecoverable(up("b2", { hasLeader: true }), [down("b1"), down("b3")])).toContain("nothing was changed");
  });
});

it("exactly one of two fleets outranks the other", () => {
  const fleet = (revision: number, node: string) => ({
    fleet: "home",
    revision,
    voters: [{ id: `${node}.00000001`, node, address: "" }],
  });
  const pairs = [
    [fleet(1_000_000_008, "b2"), fleet(1_000_000_007, "b3")],
    [fleet(1_000_000_007, "b3"), fleet(1_000_000_007, "b2")],
  ] as const;
  for (const [winner, loser] of pairs)
    expect([outranks(winner, loser), outranks(loser, winner)]).toEqual([true, false]);
});
