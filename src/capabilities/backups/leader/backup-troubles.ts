/** BackupSchedules whose last run has failed, whose repository is damaged, or whose last backup is too old. Pure. */

import { parseTime } from "../../../api/meta/time.ts";
import type { Trouble } from "../../../telemetry/attention/trouble.ts";
import { type BackupSchedule, mostImportantCondition, readableCondition } from "../contract/backup-schedule.ts";

/** Finds a schedule's problem, if any. `recheckMs` is the time until its last backup becomes too old. */
export function findBackupProblem(schedule: BackupSchedule, nowMs: number): { trouble?: Trouble; recheckMs?: number } {
  const {
    kind,
    metadata: { name },
    status: { staleTime, lastBackupTime, running },
  } = schedule;
  const condition = mostImportantCondition(schedule);
  const freshMs = (parseTime(staleTime ?? "") ?? Number.POSITIVE_INFINITY) - nowMs;
  const last = lastBackupTime === undefined ? "has made no backup yet" : `has made no backup since ${lastBackupTime}`;
  const hasFailed = condition?.status === "False";
  if (freshMs <= 0) {
    const advice =
      running === undefined
        ? `see \`kubectl describe backupschedule ${name}\``
        : `it is still ${running}: check that board and the repository`;
    const title = `The schedule ${name} ${last}`;
    return {
      trouble: {
        severity: "critical",
        title,
        advice: hasFailed ? (condition.message ?? "") : advice,
        kind,
        name,
        since: staleTime,
      },
    };
  }
  if (!hasFailed) return { recheckMs: freshMs };
  const title =
    condition.type === readableCondition
      ? `The repository of the schedule ${name} has failed its check`
      : `A backup of the schedule ${name} has failed`;
  const trouble: Trouble = {
    severity: "warning",
    title,
    advice: condition.message ?? "",
    kind,
    name,
    since: condition.lastTransitionTime,
  };
  return { trouble, recheckMs: freshMs };
}
