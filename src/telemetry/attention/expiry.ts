/** Raises the problem of a row of `lifetimes` before its end. Pure. */
import { formatDay } from "#lib/format-day.ts";
import type { WarningTimes } from "#lib/lifetimes.ts";
import type { Findings, Trouble } from "./trouble.ts";

export interface Expiry extends Omit<Trouble, "severity" | "title"> {
  /** The subject of the title, such as `The fleet's CA`. */
  readonly what: string;
  readonly endMs: number;
}

/** Adds the problem if its time has come, and schedules a check for its next change. */
export function findExpiry(found: Findings, id: string, times: WarningTimes, expiry: Expiry, nowMs: number): void {
  const { what, endMs, ...rest } = expiry;
  const { warnMs, criticalMs } = times;
  const leftMs = endMs - nowMs;
  for (const changeMs of [warnMs, criticalMs ?? 0, 0]) if (leftMs > changeMs) found.scheduleRecheck(leftMs - changeMs);
  const isInTime = leftMs <= warnMs && (leftMs > 0 || criticalMs !== undefined);
  if (!isInTime) return;
  found.add(id, {
    ...rest,
    severity: criticalMs !== undefined && leftMs <= criticalMs ? "critical" : "warning",
    title: `${what} ${leftMs > 0 ? "expires" : "expired"} on ${formatDay(endMs)}`,
  });
}
