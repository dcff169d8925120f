import { describe, expect, it } from "vitest";
import { sampleMetrics, sampleStatus } from "#test/support/dashboard/sample-messages.ts";
import { boardStatusOf, hasCurrentData, lastMessageAtMs, type Moment } from "./board-status.ts";
import type { BoardState } from "./fleet-state.ts";

const minute = 60_000;
const connected: Moment = { nowMs: 10 * minute, connectedSinceMs: 0 };
const board = (rest: Partial<BoardState> = {}): BoardState => ({
  node: "pi-1",
  availability: "online",
  status: sampleStatus(),
  metrics: sampleMetrics(),
  lastMessageMs: 10 * minute - 5_000,
  rhythmMs: 10_000,
  history: [],
  ...rest,
});

describe("a board stands", () => {
  it.each<[string, BoardState, Moment]>([
    ["ready", board(), connected],
    [
      "degraded",
      board({
        status: sampleStatus({
          health: [
            {
              part: "hardware",
              reason: "Hot",
              message: "hot",
              remedy: "cool it",
              condition: "Degraded",
              since: "2026-01-01T00:00:00Z",
            },
          ],
        }),
      }),
      connected,
    ],
    ["not ready", board({ status: sampleStatus({ ready: false, reason: "the engine does not answer" }) }), connected],
    ["offline", board({ availability: "offline" }), connected],
    ["offline", board({ status: sampleStatus({ state: "offline" }) }), connected],
    ["unknown", { node: "pi-1", history: [] }, connected],
    ["silent", board({ lastMessageMs: 8 * minute }), connected],
    // Three of its measurements have not come, which is less than the bound for boards that speak often.
    ["ready", board({ lastMessageMs: 10 * minute - 95_000, rhythmMs: 2_000 }), connected],
    // It has never measured anything.
    ["ready", { node: "pi-1", availability: "online", status: sampleStatus(), history: [] }, connected],
    // A metered board speaks every five minutes.
    ["ready", board({ lastMessageMs: minute, rhythmMs: 5 * minute }), connected],
    // Nobody could have told this page.
    ["ready", board({ lastMessageMs: minute }), { nowMs: 10 * minute }],
    ["ready", board({ lastMessageMs: minute }), { nowMs: 10 * minute, connectedSinceMs: 10 * minute - 1_000 }],
  ])("%s", (boardStatus, state, moment) => {
    expect(boardStatusOf(state, moment)).toBe(boardStatus);
  });
});

describe("figures", () => {
  it("are current only of boards that speak, to a page that listens", () => {
    expect(hasCurrentData(board(), connected)).toBe(true);
    expect(hasCurrentData(board(), { nowMs: 10 * minute })).toBe(false);
    expect(hasCurrentData(board({ availability: "offline" }), connected)).toBe(false);
    expect(hasCurrentData(board({ lastMessageMs: 0 }), connected)).toBe(false);
  });

  it("that the broker had kept are as old as the board says", () => {
    const { lastMessageMs: _, ...kept } = board();
    expect(lastMessageAtMs(kept)).toBe(Date.parse("2026-01-01T00:00:00Z"));
    expect(lastMessageAtMs(board())).toBe(10 * minute - 5_000);
    expect(lastMessageAtMs({ node: "pi-1", history: [] })).toBeUndefined();
  });
});
