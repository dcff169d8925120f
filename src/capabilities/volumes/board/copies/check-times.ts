/** How often a keeper checks a copy, and which part of its content is due. Pure. */
import type { EntryRange } from "../transfer/ports.ts";

export const readEveryMs = 3_600_000;
/** The period in which a whole copy is read once. Not whole days, so nightly shutdowns skip different parts. */
const roundMs = 6.618 * 24 * 3_600_000;
/** The longest overdue period that one check covers. This limits the number of entries in memory. */
const stepMsMax = 4 * readEveryMs;

/** Returns the time between status checks: about two copy intervals, or longer if a check is slow. */
export function statusCheckIntervalMs(intervalMs: number, tookMs: number): number {
  return Math.max(Math.min(2 * intervalMs, 600_000), Math.min(50 * tookMs, 3_600_000), 20_000);
}

/**
 * Returns the range of entries whose check has become due since `fromMs`. It depends only on the wall clock, so nothing
 * is stored for a restart. A clock jump only shifts the due times.
 */
export function nextRangeToCheck(
  fromMs: number,
  nowMs: number,
): { readonly share: EntryRange; readonly untilMs: number } {
  const hasJumped = fromMs > nowMs || nowMs - fromMs > roundMs;
  const startMs = hasJumped ? nowMs - readEveryMs : fromMs;
  const untilMs = Math.min(nowMs, startMs + stepMsMax);
  return { share: { from: (((startMs / roundMs) % 1) + 1) % 1, length: (untilMs - startMs) / roundMs }, untilMs };
}
