/** Starts a run of a BackupSchedule, for commands and pages. */

import { findCondition } from "#api/meta/condition.ts";
import { askEveryMs, patch, type RequestSession, read, retryUntilVoterAnswers, warn } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import {
  backupNowAnnotation,
  backupScheduleResource,
  buildBackupNowPatch,
  isBackupRequested,
  mostImportantCondition,
  olderBackupsCondition,
} from "./backup-schedule.ts";

export const noScheduleText =
  "the fleet has no BackupSchedule: create one; `bramble explain backupschedule.spec` describes it";

/** Starts a backup and waits. Throws `UsageError` unless all is saved. Ctrl-C does not stop the backup. */
export async function requestBackup(session: RequestSession, name: string): Promise<void> {
  const { io } = session;
  await patch(session, backupScheduleResource, { name }, buildBackupNowPatch(io.nowMs()));
  let said: string | undefined;
  const outcome = await poll(io, { everyMs: askEveryMs }, async () => {
    const schedule = await retryUntilVoterAnswers(session, () => read(session, backupScheduleResource, name));
    const { running, lastBackup } = schedule.status;
    const { status, message } = mostImportantCondition(schedule) ?? {};
    // A later request by another user also counts as an answer to this one.
    if (schedule.metadata.annotations?.[backupNowAnnotation] === undefined)
      throw new UsageError("the request was withdrawn");
    if (!isBackupRequested(schedule)) {
      if (status !== "True") throw new UsageError(message ?? "no backup was made");
      const older = findCondition(schedule.status.conditions, olderBackupsCondition)?.message;
      if (older !== undefined) warn(io, older);
      return `Backup ${lastBackup}: ${message}.\n`;
    }
    if (running !== undefined && running !== said) io.err(`${running}\n`);
    said = running;
    return undefined;
  });
  io.out(outcome);
}
