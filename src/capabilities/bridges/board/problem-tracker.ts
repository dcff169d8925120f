/**
 * Finds the problems of one bridge on one board, and decides when its summary is reported again. Each report is a write
 * to the voters' disks, so problems begin and end with a delay, and figures count only when they have doubled or halved.
 */
import { sameJson } from "#lib/same-json.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";
import {
  type BridgeProblem,
  bridgeProblems,
  countDrops,
  hasBacklog,
  nearLimitShare,
  summarizeFigures,
  waitingSeconds,
} from "../contract/bridge-summary.ts";
import type { ForwarderSettings } from "./forwarder.ts";

/** For each problem: how long its cause must last until it begins, and be absent until it ends. */
const delays: Readonly<Record<BridgeProblem, { readonly beginMs: number; readonly endMs: number }>> = {
  Dropping: { beginMs: 0, endMs: 900_000 },
  NearLimit: { beginMs: 0, endMs: 10_000 },
  Failing: { beginMs: 20_000, endMs: 10_000 },
  Parked: { beginMs: 20_000, endMs: 10_000 },
  Waiting: { beginMs: waitingSeconds * 1_000, endMs: 10_000 },
};
/** A backlog stays near its limit down to this share. */
const stillNearShare = 0.6;
/** The shortest times between two reports with the same problems. A bad link may alternate between errors. */
const figuresRefreshMsMin = 60_000;
const errorRefreshMsMin = 300_000;

export interface BridgeObservation {
  readonly figures: BridgeFigures;
  readonly keep: Pick<ForwarderSettings["keep"], "bytes" | "ageMs">;
  readonly isBoardConnected: boolean;
  readonly time: string;
  readonly monotonicMs: number;
}

export class ProblemTracker {
  readonly #problems: Set<string>;
  /** Since when each problem's cause has been present without the problem, or absent in spite of it. */
  readonly #differsSinceMs = new Map<BridgeProblem, number>();
  #drops: number;
  #reported: BridgeSummary | undefined;
  #reportedMs = Number.NEGATIVE_INFINITY;

  /** `reported` is the fleet's summary. Drops beyond it are new, also if an earlier process has counted them. */
  constructor(reported: BridgeSummary | undefined) {
    this.#reported = reported;
    this.#problems = new Set(reported?.problems);
    this.#drops = reported === undefined ? 0 : countDrops(reported);
  }

  get problems(): BridgeProblem[] {
    return bridgeProblems.filter((problem) => this.#problems.has(problem));
  }

  /** Updates the problems, and returns the summary that the fleet should have. */
  observe(observation: BridgeObservation): BridgeSummary {
    const { figures, time, monotonicMs } = observation;
    const causes = this.#findCauses(observation);
    this.#drops = countDrops(figures);
    for (const problem of bridgeProblems) this.#followCause(problem, causes[problem], monotonicMs);
    // In a summary without `Failing`, an error counts as past.
    const isErrorTooNew = figures.lastError?.isCurrent === true && !this.#problems.has("Failing");
    const summary = summarizeFigures(
      isErrorTooNew ? { ...figures, lastError: undefined } : figures,
      this.problems,
      time,
    );
    const reported = this.#reported;
    if (reported !== undefined && !isWorthReporting(reported, summary, monotonicMs - this.#reportedMs)) return reported;
    this.#reported = summary;
    this.#reportedMs = monotonicMs;
    return summary;
  }

  #findCauses({ figures, keep, isBoardConnected }: BridgeObservation): Record<BridgeProblem, boolean> {
    const { backlogBytes, oldestAgeSeconds = 0, lastError } = figures;
    const share = Math.max(backlogBytes / keep.bytes, (oldestAgeSeconds * 1_000) / keep.ageMs);
    return {
      // A board that is cut off can report its drops only afterwards, so the problem waits for the connection.
      Dropping: countDrops(figures) > this.#drops || (this.#problems.has("Dropping") && !isBoardConnected),
      NearLimit: hasBacklog(figures) && share >= (this.#problems.has("NearLimit") ? stillNearShare : nearLimitShare),
      Failing: lastError?.isCurrent === true,
      Parked: figures.parked !== undefined,
      Waiting: hasBacklog(figures) && figures.backlogMessages > (figures.parked?.messages ?? 0),
    };
  }

  #followCause(problem: BridgeProblem, isPresent: boolean, monotonicMs: number): void {
    const sinceMs = this.#differsSinceMs.get(problem) ?? monotonicMs;
    const isDue = monotonicMs - sinceMs >= (isPresent ? delays[problem].beginMs : delays[problem].endMs);
    if (isDue && isPresent) this.#problems.add(problem);
    if (isDue && !isPresent) this.#problems.delete(problem);
    if (isPresent === this.#problems.has(problem)) this.#differsSinceMs.delete(problem);
    else this.#differsSinceMs.set(problem, sinceMs);
  }
}

function isWorthReporting(reported: BridgeSummary, current: BridgeSummary, elapsedMs: number): boolean {
  if (!sameJson(reported.problems, current.problems)) return true;
  if (hasOtherSession(reported, current, elapsedMs)) return true;
  // Without a problem, the only other outdated figure that matters is a short backlog that has left since.
  if (current.problems.length === 0) return reported.backlogMessages > 0 && current.backlogMessages === 0;
  const hasOtherError = current.problems.includes("Failing") && reported.lastError !== current.lastError;
  const hasOtherFigures =
    (reported.clearSeconds === undefined && (current.clearSeconds ?? 0) * 1_000 > figuresRefreshMsMin) ||
    differsTwofold(reported.parked?.messages ?? 0, current.parked?.messages ?? 0) ||
    differsTwofold(reported.backlogMessages, current.backlogMessages) ||
    differsTwofold(countDrops(reported), countDrops(current));
  const hasOtherRetry =
    Boolean(current.parked?.retrySeconds) && elapsedMs > (reported.parked?.retrySeconds ?? 0) * 1_000;
  if (hasOtherFigures && elapsedMs >= figuresRefreshMsMin) return true;
  return (hasOtherError || hasOtherRetry) && elapsedMs >= errorRefreshMsMin;
}

/** A destination that keeps no sessions loses one with each connection, so further losses are reported less often. */
function hasOtherSession(
  { session: one }: BridgeSummary,
  { session: other }: BridgeSummary,
  elapsedMs: number,
): boolean {
  if (one === undefined || other === undefined) return one !== other;
  if (one.keptSeconds !== other.keptSeconds || differsTwofold(one.lost, other.lost)) return true;
  return one.lost !== other.lost && elapsedMs >= errorRefreshMsMin;
}

function differsTwofold(one: number, other: number): boolean {
  return one !== other && Math.max(one, other) >= 2 * Math.min(one, other);
}
