/**
 * Decides when the leader asks the registries for a workload. No look is recorded on disk, so each workload has a fixed
 * time of day, on which all leaders agree. Pure.
 */

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** The wait of a leader that has just started, so that a crash loop does not use up a registry's rate limit. */
const afterStartMs = 600_000;
/** A look shortly before the daily time counts for that day, because the two clocks drift. */
const toleranceMs = 60_000;

export interface LookHistory {
  /** The workload's uid, from which its time of day is derived. */
  readonly uid: string;
  /** Undefined while the clock may be wrong. */
  readonly nowMs: number | undefined;
  /** The time since this program has started. */
  readonly uptimeMs: number;
  readonly sinceElectionMs: number;
  /** Undefined if this leader has not looked yet. */
  readonly sinceLookMs: number | undefined;
  /** The number of looks in a row that have failed. */
  readonly failures: number;
}

/** Returns the time until the next regular look; 0 if it is due. */
export function computeLookDelayMs(history: LookHistory): number {
  const { uid, nowMs, uptimeMs, sinceElectionMs, sinceLookMs, failures } = history;
  const timeOfDayMs = Array.from(uid).reduce((sum, letter) => (sum * 131 + letter.charCodeAt(0)) % dayMs, 0);
  const sinceDueMs = ((nowMs ?? uptimeMs) + dayMs - timeOfDayMs) % dayMs;
  const untilDueMs = dayMs - sinceDueMs;
  if (sinceLookMs === undefined) {
    // If this voter ran at the daily time while another one led, that leader has looked.
    const wasDoneByOther = sinceElectionMs < sinceDueMs && sinceDueMs < uptimeMs;
    return wasDoneByOther ? untilDueMs : Math.max(0, afterStartMs - sinceElectionMs);
  }
  if (sinceLookMs > sinceDueMs + toleranceMs) return 0;
  const retryMs = failures === 0 ? dayMs : hourMs * 2 ** (failures - 1);
  return Math.max(0, Math.min(untilDueMs, retryMs - sinceLookMs));
}
