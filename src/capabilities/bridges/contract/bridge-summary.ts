/** The summary of a bridge on one board: how it is made from live figures, reported, and put into words. */
import { z } from "zod";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { parseTime } from "#api/meta/time.ts";
import { shortDuration } from "#api/printing.ts";
import type { BridgeFigures, BridgeSession } from "#protocol/telemetry/bridge-figures.ts";
import {
  type BridgeOverview,
  type BridgeSummary,
  bridgeSummarySchema,
  type NodeBridges,
} from "#protocol/telemetry/bridge-telemetry.ts";

/** The most serious first. */
export const bridgeProblems = ["Dropping", "NearLimit", "Failing", "Parked", "Waiting"] as const;
export type BridgeProblem = (typeof bridgeProblems)[number];

/** The share of `keep.size` or `keep.age` from which a backlog is near its limit. */
export const nearLimitShare = 0.7;
/** While a bridge is connected, younger messages are on their way, and do not count as a backlog. */
const inTransitSeconds = 5;
/** Messages that have waited this long make a bridge `Waiting`. */
export const waitingSeconds = 10;

/** On a Node, from its board: the backlog, drops and problems of each MqttBridge at its last change of state. */
export const bridgeSummariesReport = defineBoardReport(
  "bramble.io/bridge-summaries",
  z.record(z.string(), bridgeSummarySchema),
);

export function hasBacklog(figures: BridgeFigures): boolean {
  const { backlogMessages, isConnected, oldestAgeSeconds = 0, parked, clearSeconds } = figures;
  const isWaiting = !isConnected || oldestAgeSeconds >= inTransitSeconds || (parked ?? clearSeconds) !== undefined;
  return backlogMessages > 0 && isWaiting;
}

export function summarizeFigures(figures: BridgeFigures, problems: readonly string[], time: string): BridgeSummary {
  const {
    backlogMessages,
    backlogBytes,
    oldestAgeSeconds = 0,
    clearSeconds,
    parked,
    session,
    dropped,
    lastError,
  } = figures;
  return {
    problems: [...problems],
    time,
    ...(hasBacklog(figures)
      ? { backlogMessages, backlogBytes, oldestAgeSeconds }
      : { backlogMessages: 0, backlogBytes: 0 }),
    ...(clearSeconds !== undefined && { clearSeconds }),
    ...(parked !== undefined && { parked }),
    ...(session !== undefined && { session }),
    dropped: Object.fromEntries(Object.entries(dropped).filter(([, count]) => count > 0)),
    ...(lastError !== undefined && { lastError: lastError.message }),
  };
}

/** Summarizes figures for people who look at them now. Errors, parked and old messages show at once, while their alerts wait. */
export function summarizeLiveFigures(figures: BridgeFigures, problems: readonly string[], time: string): BridgeSummary {
  const { backlogMessages, oldestAgeSeconds = 0, parked, lastError } = figures;
  const isPresent = (problem: BridgeProblem) =>
    problems.includes(problem) ||
    (problem === "Failing" && lastError?.isCurrent) ||
    (problem === "Parked" && parked !== undefined) ||
    (problem === "Waiting" && oldestAgeSeconds >= waitingSeconds && backlogMessages > (parked?.messages ?? 0));
  return summarizeFigures(figures, bridgeProblems.filter(isPresent), time);
}

/** Replaces the stored figures with the board's live ones, unless those are older. */
export function withLiveFigures(stored: BridgeOverview, live: NodeBridges | undefined): BridgeOverview {
  const { namespace, name, node, isOffline } = stored;
  const figures = live?.bridges.find((each) => each.namespace === namespace && each.name === name);
  if (live === undefined || figures === undefined || Date.parse(live.measured) < Date.parse(stored.time)) return stored;
  return { namespace, name, node, isOffline, ...summarizeLiveFigures(figures, figures.problems, live.measured) };
}

/** Returns the age of a summary's figures. It is 0 if the board's clock is ahead. */
export function measureAgeMs({ time }: Pick<BridgeSummary, "time">, nowMs: number): number {
  return Math.max(0, nowMs - (parseTime(time) ?? nowMs));
}

export function countDrops({ dropped }: Pick<BridgeSummary, "dropped">): number {
  return Object.values(dropped).reduce((sum, count) => sum + count, 0);
}

/** Formats the drops, such as `12 (size 10, refused 2)`. */
export function describeDrops(summary: Pick<BridgeSummary, "dropped">): string {
  const causes = Object.entries(summary.dropped).map(([cause, count]) => `${cause} ${count}`);
  return causes.length === 0 ? "0" : `${countDrops(summary)} (${causes.join(", ")})`;
}

/** Marks the last error as past unless the bridge still fails, so that a remedy shows before the backlog has left. */
export function describeLastError({ lastError, problems, parked }: BridgeSummary): string | undefined {
  const isCurrent = problems.includes("Failing") || lastError === parked?.reason;
  return lastError === undefined || isCurrent ? lastError : `earlier: ${lastError}`;
}

/** Describes the parked messages and the end of the backlog, `ageSeconds` after the summary's time. */
export function describeProgress(
  { parked, clearSeconds, isOffline }: Omit<BridgeOverview, "namespace" | "name">,
  ageSeconds = 0,
): string[] {
  const notes: string[] = [];
  if (parked !== undefined) {
    const count = parked.messages === 1 ? "1 message is" : `${parked.messages} messages are`;
    const retry = describeRetry(isOffline ? undefined : parked.retrySeconds, ageSeconds);
    notes.push(`${count} parked, and tried again ${retry}: ${parked.reason}`);
  }
  if (clearSeconds !== undefined && clearSeconds >= ageSeconds && !isOffline)
    notes.push(`the backlog will be through in about ${shortDuration((clearSeconds - ageSeconds) * 1_000)}`);
  return notes;
}

function describeRetry(seconds: number | undefined, ageSeconds: number): string {
  if (seconds === undefined) return "once the bridge is connected";
  // A board does not report each attempt, so the time of the one after it is unknown.
  if (seconds < ageSeconds) return "at growing intervals";
  return seconds === ageSeconds ? "now" : `in ${shortDuration((seconds - ageSeconds) * 1_000)}`;
}

/** Describes the session at the destination, such as `kept for 60m, lost once, at 2027-01-03T09:00:00Z`. */
export function describeSession(
  { keptSeconds, lost, lastLost = "" }: BridgeSession,
  formatWhen = (time: string): string => `at ${time}`,
): string {
  const kept = `kept for ${keptSeconds === undefined ? "an unknown time" : shortDuration(keptSeconds * 1_000)}`;
  if (lost === 0) return kept;
  const when = formatWhen(lastLost);
  return lost === 1 ? `${kept}, lost once, ${when}` : `${kept}, lost ${lost} times, last ${when}`;
}

/** Returns the state in one word. */
export function describeState({ problems, isOffline }: Pick<BridgeOverview, "problems" | "isOffline">): string {
  return isOffline ? "Offline" : (problems[0] ?? "Flowing");
}
