import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { nextRunTime } from "#api/rules/cron-job/schedule-times.ts";
import type { BackupScheduleSpec } from "./backup-schedule.ts";

/** The first time after `afterMs` at which a backup is due. */
export function nextScheduledMs(
  { schedule, timeZone = "UTC" }: BackupScheduleSpec,
  afterMs: number,
): number | undefined {
  const parsed = parseCronSchedule(schedule);
  return typeof parsed === "string" ? undefined : nextRunTime(parsed, timeZone, afterMs);
}
