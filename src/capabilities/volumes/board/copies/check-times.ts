/** How often a keeper checks a copy, and which part of its content is due. Pure. */
import type { EntryRange } from "../transfer/ports.ts";

export const readEveryMs = 3_600_000;
/** Not whole days, so that each entry is read at varying times of day: a board may be off at night. */
const roundMs = 6.618 * 24 * 3_600_000;
/** Limits the entries that one step keeps in memory. */
const stepMsMax = 4 * readEveryMs;

/** Returns about two copy intervals. The check of a very large copy takes at most 2% of the time, up to a limit. */
export function statusCheckIntervalMs(intervalMs: number, tookMs: number): number {
  return Math.max(Math.min(2 * intervalMs, 600_000), Math.min(50 * tookMs, 3_600_000), 20_000);
}

/**
 * The entries that have become due since `fromMs`. The position follows from the wall clock alone, so nothing is stored
 * for a restart. A clock jump only shifts the due times.
 */
export function dueEntryRange(fromMs: number, nowMs: number): { readonly share: EntryRange; readonly untilMs: number } {
  const hasJumped = fromMs > nowMs || nowMs - fromMs > roundMs;
  const startMs = hasJumped ? nowMs - readEveryMs : fromMs;
  const untilMs = Math.min(nowMs, startMs + stepMsMax);
  return { share: { from: (((startMs / roundMs) % 1) + 1) % 1, length: (untilMs - startMs) / roundMs }, untilMs };
}
