import type { Random } from "./random.ts";

export interface BackoffLimits {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
}

/** Returns an exponential delay: `delayMsMin` for attempt 0, doubled for each further one, at most `delayMsMax`. */
export function doublingMs(limits: BackoffLimits, attempt: number): number {
  return Math.min(limits.delayMsMax, limits.delayMsMin * 2 ** Math.min(attempt, 30));
}

/**
 * The delay before retry `attempt` (from 0). It doubles from `delayMsMin` to `delayMsMax`; its upper half is random, so
 * that many boards that have lost the same peer do not reconnect at the same moment.
 */
export function backoffMs(limits: BackoffLimits, attempt: number, random: Random): number {
  const ceiling = doublingMs(limits, attempt);
  return ceiling / 2 + (ceiling / 2) * random.next();
}
