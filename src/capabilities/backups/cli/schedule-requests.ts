/** Finds a BackupSchedule, lists its backups, starts one and releases one. */

import { findCondition } from "#api/meta/condition.ts";
import { patch, read } from "#api/typed-requests.ts";
import type { CliContext } from "#cli/cli-actions.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import {
  type Backup,
  backupListPath,
  backupListSchema,
  describeUnreadableSnapshots,
  type ListedBackups,
} from "../contract/backup-catalogue.ts";
import {
  type BackupSchedule,
  backupScheduleResource,
  olderBackupsCondition,
  releasedBackupsAnnotation,
} from "../contract/backup-schedule.ts";
import { noScheduleText, requestBackup } from "../contract/request-backup.ts";
import { statusEntriesByKey } from "../contract/source-entries.ts";

/** Maximum number of released IDs. Older backups have long been removed from the repository. */
const releasedMax = 100;

/** Returns the named BackupSchedule or, without a name, the only one that exists. */
export async function findSchedule(session: ObjectSession, name: string | undefined): Promise<BackupSchedule> {
  const schedule = await findScheduleIfAny(session, name);
  if (schedule === undefined) throw new UsageError(noScheduleText);
  return schedule;
}

async function findScheduleIfAny(
  session: ObjectSession,
  name: string | undefined,
): Promise<BackupSchedule | undefined> {
  if (name !== undefined) return read(session, backupScheduleResource, name);
  const { items } = await new ApiClient(session.api).list(backupScheduleResource);
  if (items.length <= 1) return items[0];
  throw new UsageError(
    `the fleet has several BackupSchedules: name one of ${items.map(({ metadata }) => metadata.name).join(", ")} with --schedule`,
  );
}

/** Lists all backups in the schedule's repository, newest first. `authority` identifies this fleet's own. */
export async function listBackups(
  session: ObjectSession,
  { metadata }: BackupSchedule,
): Promise<{ readonly backups: Backup[]; readonly authority: string }> {
  const body = { schedule: metadata.name };
  const list = backupListSchema.parse(await session.request({ method: "POST", path: backupListPath, body }));
  return { backups: warnOfUnreadableSnapshots(session.io, list), authority: list.authority };
}

/** Lists the backups for `bramble backup list`. A fleet without a schedule has none, which is not an error. */
export async function listScheduleBackups(session: ObjectSession, name: string | undefined): Promise<ListedBackups> {
  const schedule = await findScheduleIfAny(session, name);
  if (schedule === undefined) {
    session.io.err(`Warning: ${noScheduleText}\n`);
    return { backups: [] };
  }
  const { backups, authority } = await listBackups(session, schedule);
  const older = findCondition(schedule.status.conditions, olderBackupsCondition)?.message;
  if (older !== undefined) session.io.err(`Warning: ${older}\n`);
  // Before the schedule's first backup, a wrong address looks like a repository that is not created yet.
  if (backups.length === 0)
    session.io.err(`If you expect earlier backups, check spec.repository of the schedule ${schedule.metadata.name}.\n`);
  return { backups, authority };
}

export function warnOfUnreadableSnapshots(io: Pick<CliContext, "err">, list: ListedBackups): Backup[] {
  const unreadable = describeUnreadableSnapshots(list);
  if (unreadable !== undefined) io.err(`Warning: backups may be missing, because ${unreadable}\n`);
  return list.backups;
}

export async function backUpNow(session: ObjectSession, scheduleName: string | undefined): Promise<void> {
  await requestBackup(session, (await findSchedule(session, scheduleName)).metadata.name);
}

/** Lets the retention rules remove a backup that is kept because it has a claim's former data. Throws `UsageError`. */
export async function releaseBackup(
  session: ObjectSession,
  id: string,
  scheduleName: string | undefined,
): Promise<void> {
  const { metadata, status } = await findSchedule(session, scheduleName);
  const entries = Array.from(statusEntriesByKey(status).values());
  const isForeign = entries.some(({ olderBackup }) => olderBackup === id);
  if (!isForeign && !entries.some(({ formerBackups }) => formerBackups?.includes(id)))
    throw new UsageError(
      `the backup ${id} is not one of the backups that are kept for the earlier data of a claim or path: see formerBackups in \`bramble get backupschedule ${metadata.name} -o yaml\``,
    );
  const earlier = metadata.annotations?.[releasedBackupsAnnotation]?.split(",") ?? [];
  const annotations = { [releasedBackupsAnnotation]: [...earlier, id].slice(-releasedMax).join() };
  await patch(session, backupScheduleResource, metadata, { metadata: { annotations } });
  session.io.out(
    isForeign
      ? `The fleet goes on without the data of the backup ${id}, which stays in the repository.\n`
      : `The backup ${id} will be deleted by the next run, unless spec.keep keeps it.\n`,
  );
}
