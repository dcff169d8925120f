import { expect, it } from "vitest";
import { type BridgeFigures, noDrops } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";
import { ProblemTracker } from "./problem-tracker.ts";

const keep = { bytes: 1_000_000, ageMs: 7 * 86_400_000 };
const idle = {
  isConnected: true,
  backlogMessages: 0,
  backlogBytes: 0,
  waitingCommands: 0,
  delivered: 0,
  dropped: noDrops,
};
const refusal = { message: "it refuses the password", time: "", isCurrent: true };

/** Observes a bridge every 4 s, or 2,000 times in a long period, and collects the reports that would be written. */
function startTracker(reported?: BridgeSummary) {
  const tracker = new ProblemTracker(reported);
  const reports: BridgeSummary[] = [];
  let monotonicMs = 0;
  function pass(seconds: number, read: (second: number) => Partial<BridgeFigures>, isBoardConnected = true) {
    const stepSeconds = Math.max(4, seconds / 2_000);
    for (let second = 0; second < seconds; second += stepSeconds) {
      monotonicMs += stepSeconds * 1_000;
      const figures = { ...idle, ...read(second) };
      const summary = tracker.observe({ figures, keep, isBoardConnected, time: String(monotonicMs), monotonicMs });
      if (summary !== (reports.at(-1) ?? reported)) reports.push(summary);
    }
    return tracker.problems;
  }
  return { pass, reports };
}

it("reports once while messages flow, also through short breaks", () => {
  const { pass, reports } = startTracker();
  pass(3_600, (second) => ({
    delivered: second * 10,
    backlogMessages: second % 7,
    ...(second % 60 === 8 && { isConnected: false, lastError: refusal }),
  }));
  expect(reports).toMatchObject([{ problems: [], backlogMessages: 0 }]);
});

it("does not report a lasting error as a past one", () => {
  const { pass, reports } = startTracker();
  pass(60, () => ({ isConnected: false, lastError: refusal }));
  expect(reports.map(({ problems, lastError }) => [problems, lastError])).toEqual([
    [[], undefined],
    [["Failing"], refusal.message],
  ]);
});

it("warns before the age limit, and reports an outage of six days a few times", () => {
  const { pass, reports } = startTracker();
  const waitFor = (second: number) => ({ backlogMessages: second, oldestAgeSeconds: second });
  const problems = pass(6 * 86_400, (second) => ({ ...waitFor(second), isConnected: false, lastError: refusal }));
  expect(problems).toEqual(["NearLimit", "Failing", "Waiting"]);
  expect(reports.length).toBeLessThan(20);
  expect(pass(16, () => ({}))).toEqual([]);
  expect(reports.at(-1)).toMatchObject({ problems: [], backlogMessages: 0 });
});

it("keeps a backlog that hovers around the threshold of its size near the limit", () => {
  const { pass, reports } = startTracker();
  pass(600, (second) => ({
    isConnected: false,
    backlogMessages: 9,
    backlogBytes: second % 80 < 40 ? 710_000 : 690_000,
  }));
  expect(reports.map(({ problems }) => problems)).toEqual([["NearLimit"], ["NearLimit", "Waiting"]]);
});

it("shows drops of an earlier process until the board has been connected for 15 minutes, and not again", () => {
  const { pass, reports } = startTracker({
    problems: [],
    time: "",
    backlogMessages: 0,
    backlogBytes: 0,
    dropped: { age: 2 },
  });
  const readFigures = () => ({ dropped: { ...noDrops, age: 5 } });
  expect(pass(7_200, readFigures, false)).toEqual(["Dropping"]);
  expect(pass(880, readFigures)).toEqual(["Dropping"]);
  expect(pass(40, readFigures)).toEqual([]);
  const restarted = startTracker(reports.at(-1));
  expect([restarted.pass(60, readFigures), restarted.reports]).toEqual([[], []]);
});

it("reports parked messages, and each new time of their next attempt", () => {
  const { pass, reports } = startTracker();
  const readFigures = (second: number) => ({
    backlogMessages: 3,
    parked: { messages: 3, reason: "it is forbidden", retrySeconds: 3_600 - (second % 3_600) },
  });
  expect(pass(7_000, readFigures)).toEqual(["Parked"]);
  expect(reports.map(({ problems, parked }) => [problems, parked?.retrySeconds])).toEqual([
    [[], 3_600],
    [["Parked"], 3_580],
    [["Parked"], 3_596],
  ]);
});

it("reports the granted session time and a lost session at once, and constant losses every five minutes", () => {
  const { pass, reports } = startTracker();
  pass(8, () => ({}));
  pass(8, () => ({ session: { keptSeconds: 3_600, lost: 0 } }));
  pass(8, () => ({ session: { keptSeconds: 3_600, lost: 1 } }));
  expect(reports.map(({ session }) => session?.lost)).toEqual([undefined, 0, 1]);
  pass(3_600, (second) => ({ session: { keptSeconds: 3_600, lost: 1 + second } }));
  pass(300, () => ({ session: { keptSeconds: 3_600, lost: 3_600 } }));
  expect([reports.length < 25, reports.at(-1)?.session?.lost]).toEqual([true, 3_600]);
});
