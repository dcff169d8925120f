/** Keeps a wrong clock from changing the order of backups, and from expiring good ones. Pure. */
import { formatTime } from "#api/meta/time.ts";
import { type Backup, sortKeyMs } from "../contract/backup-catalogue.ts";

const dayMs = 86_400_000;
/** A longer gap between backups suggests a clock jump: even a monthly schedule has shorter gaps. */
const clockJumpMs = 35 * dayMs;
/** The time that an administrator gets to notice a wrong clock. */
const gracePeriodMs = 7 * dayMs;

/** Computes the fields that sort a new backup after the earlier ones, which are given newest first. */
export function computeOrderFields(
  [previous]: readonly Backup[],
  timeMs: number,
): Pick<Backup, "orderMs" | "isAfterLeap"> {
  if (previous === undefined) return {};
  // Add a whole second, because restic stores times in whole seconds.
  const nextMs = sortKeyMs(previous) + 1_000;
  return {
    ...(timeMs < nextMs && { orderMs: nextMs }),
    ...(timeMs - previous.timeMs > clockJumpMs && { isAfterLeap: true }),
  };
}

/**
 * Lists the backups whose times may be wrong: those in the future and, for a week after a clock jump, those made since.
 * A long power-off looks like a jump, but that only keeps a few more backups for the week.
 */
export function backupsWithSuspectTime(own: readonly Backup[], nowMs: number): Backup[] {
  const leap = findRecentClockJump(own, nowMs);
  return own.filter(({ timeMs }) => timeMs > nowMs || (leap !== undefined && timeMs >= leap.timeMs));
}

/** Returns a warning for the schedule's condition if a backup's time may be wrong. */
export function describeSuspectTimes(own: readonly Backup[], nowMs: number): string | undefined {
  const remedy = "check the time with `date` on the voters";
  const leap = findRecentClockJump(own, nowMs);
  if (leap !== undefined)
    return `by the leader's clock, the backup ${leap.id} came more than ${clockJumpMs / dayMs} days after the one before, so no earlier backup is deleted until ${formatTime(leap.timeMs + gracePeriodMs)}: ${remedy}`;
  const future = own.find(({ timeMs }) => timeMs > nowMs);
  return (
    future &&
    `the backup ${future.id} is dated ${formatTime(future.timeMs)}, and stays until then, because a clock is or was wrong: ${remedy}`
  );
}

function findRecentClockJump(own: readonly Backup[], nowMs: number): Backup | undefined {
  return own.find(
    ({ isAfterLeap, timeMs }) => isAfterLeap === true && timeMs <= nowMs && nowMs < timeMs + gracePeriodMs,
  );
}
