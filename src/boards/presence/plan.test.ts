import { describe, expect, it } from "vitest";
import {
  boardState,
  knownBoards,
  newView,
  type PresenceView,
  timing,
  withSilentVoters,
  withVoterReport,
} from "./plan.ts";

type Step = readonly [atMs: number, voter: string, ...boards: string[]];

function viewAfter(steps: readonly Step[]): PresenceView {
  return steps.reduce(
    (view, [atMs, voter, ...boards]) => withVoterReport(view, voter, { boards: new Set(boards) }, atMs),
    newView(0),
  );
}

/** Voter v1 says every two seconds what it has, until `untilMs`. */
function beats(voter: string, fromMs: number, untilMs: number, ...boards: string[]): Step[] {
  const steps: Step[] = [];
  for (let atMs = fromMs; atMs <= untilMs; atMs += timing.beatMs) steps.push([atMs, voter, ...boards]);
  return steps;
}

/** The voter has one more board every three seconds. */
function arrivals(voter: string, fromMs: number, untilMs: number): Step[] {
  const steps: Step[] = [];
  const boards: string[] = [];
  for (let atMs = fromMs; atMs <= untilMs; atMs += 3_000) {
    boards.push(`new-${atMs}`);
    steps.push([atMs, voter, ...boards]);
  }
  return steps;
}

describe("boardState", () => {
  const v1 = "b1.00000001";
  const v2 = "b2.00000002";
  it.each<{ story: string; steps: Step[]; board: string; atMs: number; state: string }>([
    {
      story: "a board never heard of is not lost while the leader listens",
      steps: [],
      board: "x",
      atMs: 9_999,
      state: "missing",
    },
    { story: "… and is lost afterwards", steps: [], board: "x", atMs: 10_000, state: "lost" },
    ...[
      { story: "… but not while others still arrive", atMs: 18_999, state: "missing" },
      { story: "… only after a lull", atMs: 19_000, state: "lost" },
    ].map((each) => ({ ...each, steps: arrivals(v1, 0, 15_000), board: "x" })),
    {
      story: "… and a crowd that never ends delays that by 30 s",
      steps: arrivals(v1, 0, 39_000),
      board: "x",
      atMs: 40_000,
      state: "lost",
    },
    {
      story: "… and a later crowd does not revive it",
      steps: arrivals(v1, 12_000, 18_000),
      board: "x",
      atMs: 18_000,
      state: "lost",
    },
    ...[
      { story: "a dead voter's board may stand in a queue at another voter", board: "x", state: "missing" },
      { story: "… but the dead voter's own board does not", board: "b1", state: "lost" },
    ].map((each) => ({
      ...each,
      steps: [...beats(v1, 0, 20_000, "x", "b1"), ...arrivals(v2, 26_000, 38_000)],
      atMs: 40_000,
    })),
    {
      story: "a crowd does not delay the loss of a board that left a running voter",
      steps: [...beats(v1, 0, 20_000, "x"), [21_000, v1], ...arrivals(v2, 21_000, 21_000)],
      board: "x",
      atMs: 23_000,
      state: "lost",
    },
    { story: "a claimed board is there", steps: beats(v1, 0, 20_000, "x"), board: "x", atMs: 24_000, state: "present" },
    {
      story: "a board that left may be moving",
      steps: [...beats(v1, 0, 20_000, "x"), [21_000, v1]],
      board: "x",
      atMs: 22_900,
      state: "missing",
    },
    {
      story: "… and is lost when it shows up nowhere",
      steps: [...beats(v1, 0, 20_000, "x"), [21_000, v1]],
      board: "x",
      atMs: 23_000,
      state: "lost",
    },
    {
      story: "… or present where it went, although the old voter's word comes late",
      steps: [...beats(v1, 0, 20_000, "x"), [21_000, v2, "x"], [21_500, v1]],
      board: "x",
      atMs: 24_000,
      state: "present",
    },
    {
      story: "the boards of a dead voter have time to notice and move",
      steps: [...beats(v1, 0, 20_000, "x", "b1"), ...beats(v2, 0, 32_000)],
      board: "x",
      atMs: 32_900,
      state: "missing",
    },
    {
      story: "… but its own board is lost with it",
      steps: [...beats(v1, 0, 20_000, "x", "b1"), ...beats(v2, 0, 26_000)],
      board: "b1",
      atMs: 27_000,
      state: "lost",
    },
    {
      story: "… and is at home when another voter has taken it",
      steps: [...beats(v1, 0, 20_000, "x"), ...beats(v2, 30_000, 60_000, "x")],
      board: "x",
      atMs: 61_000,
      state: "present",
    },
  ])("$story", ({ steps, board, atMs, state }) => {
    expect(boardState(viewAfter(steps), board, atMs).state).toBe(state);
  });

  it("counts the time of a board whose machine answers nothing from when it was asked", () => {
    const here = viewAfter(beats(v1, 0, 20_000, "x"));
    const gone = withVoterReport(here, v1, { boards: new Set(), silentForMs: new Map([["x", 1_700]]) }, 21_000);
    expect(boardState(gone, "x", 21_000)).toEqual({ state: "missing", untilMs: 21_300 });
    expect(boardState(gone, "x", 21_300).state).toBe("lost");
    const moved = withVoterReport(gone, v2, { boards: new Set(["x"]) }, 21_200);
    expect(boardState(moved, "x", 21_300).state).toBe("present");
  });

  it("does without listening where a new leader's word to another voter's machine is not answered", () => {
    const alone = withSilentVoters(viewAfter(beats(v2, 0, 4_000, "b2")), [v1], 100);
    expect(["b1", "b3"].map((board) => boardState(alone, board, 2_100).state)).toEqual(["lost", "missing"]);
    const back = withVoterReport(alone, v1, { boards: new Set(["b1"]) }, 5_000);
    expect(boardState(back, "b1", 5_000).state).toBe("present");
  });

  it("loses the board of a silent voter with it, and gives its other boards time to move", () => {
    const view = withSilentVoters(viewAfter(beats(v1, 0, 20_000, "b1", "x")), [v1], 22_000);
    expect(["b1", "x"].map((board) => boardState(view, board, 24_000).state)).toEqual(["lost", "present"]);
    expect(boardState(view, "x", 32_900).state).toBe("missing");
  });

  it("names the moment at which silence changes the state", () => {
    const view = viewAfter([[20_000, v1, "x"]]);
    expect(boardState(view, "x", 20_000)).toEqual({ state: "present", untilMs: 25_000 });
    expect(boardState(view, "x", 25_000)).toEqual({ state: "missing", untilMs: 33_000 });
    expect(boardState(view, "x", 33_000)).toEqual({ state: "lost" });
  });

  it("remembers boards that left", () => {
    expect(
      [
        ...knownBoards(
          viewAfter([
            [0, v1, "x", "y"],
            [1, v1, "y"],
          ]),
        ),
      ].sort(),
    ).toEqual(["x", "y"]);
  });
});
