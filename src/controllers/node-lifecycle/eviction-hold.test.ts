import { describe, expect, it } from "vitest";
import { areMostBoardsLost, evictionDelayMs, RecentLosses } from "./eviction-hold.ts";

describe("isMostLost", () => {
  it.each([
    [0, 1, false],
    [1, 1, false],
    [1, 2, false],
    [1, 3, false],
    [2, 3, true],
    [2, 4, false],
    [3, 5, true],
    [100, 200, false],
    [101, 200, true],
  ])("%i of %i boards: %s", (lost, boards, expected) => {
    expect(areMostBoardsLost(lost, boards)).toBe(expected);
  });
});

describe("a board that is lost again and again", () => {
  it("holds its pods longer each time, up to five minutes", () => {
    expect([1, 2, 3, 4, 5, 6, 7, 50].map((losses) => evictionDelayMs(losses) / 1000)).toEqual([
      0, 10, 20, 40, 80, 160, 300, 300,
    ]);
  });

  it("counts from the last loss, and forgets after ten minutes", () => {
    const losses = new RecentLosses();
    losses.recordLoss("b1", 0);
    expect(losses.remainingDelayMs("b1", 0)).toBe(0);
    losses.recordLoss("b1", 100_000);
    expect(losses.remainingDelayMs("b1", 103_000)).toBe(7000);
    expect(losses.remainingDelayMs("b1", 110_000)).toBe(0);
    expect(losses.remainingDelayMs("b2", 103_000)).toBe(0);
    losses.recordLoss("b1", 710_000);
    expect(losses.remainingDelayMs("b1", 710_000)).toBe(0);
  });

  it("keeps its pods ready for 20 s after each loss that this leader has seen", () => {
    const losses = new RecentLosses();
    expect(losses.restartMs("b1", 0)).toBe(0);
    losses.recordLoss("b1", 1_000);
    expect(losses.restartMs("b1", 2_000)).toBe(19_000);
    expect(losses.restartMs("b1", 21_000)).toBe(0);
    losses.recordLoss("b1", 30_000);
    expect(losses.restartMs("b1", 30_000)).toBe(20_000);
  });

  it("keeps them for longer than a failed trial of a new version lasts", () => {
    const losses = new RecentLosses();
    losses.recordLoss("b1", 0);
    expect([90_000, 120_000].map((nowMs) => losses.restartMs("b1", nowMs, true))).toEqual([30_000, 0]);
  });
});
