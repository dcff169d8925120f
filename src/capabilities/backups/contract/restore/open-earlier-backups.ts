/** Lets a namespace that was created again get the data of the deleted one, or of another fleet (`contract/backups-since.ts`). */
import { namespaceResource } from "#api/kinds/namespace.ts";
import { formatTime } from "#api/meta/time.ts";
import { find, patch, type RequestSession } from "#api/typed-requests.ts";
import type { Backup } from "../backup-catalogue.ts";
import {
  backupsOfFleetAnnotation,
  backupsSinceAnnotation,
  isOlderThanNamespace,
  mayUseForeignBackup,
} from "../backups-since.ts";

/** Lets the namespace restore this backup, unless it already may. */
export async function allowBackup(
  session: RequestSession,
  name: string,
  { backup, isForeign }: { readonly backup: Backup; readonly isForeign: boolean },
): Promise<void> {
  await allowEarlierBackups(session, name, backup);
  if (isForeign) await allowForeignBackup(session, name, backup);
}

/** Whether a restore of this backup would open the backups of a deleted namespace to the users of this one. */
export async function opensEarlierBackups(
  session: RequestSession,
  name: string,
  backup: Pick<Backup, "timeMs" | "misdated">,
): Promise<boolean> {
  const namespace = await find(session, namespaceResource, name);
  return namespace !== undefined && isOlderThanNamespace(namespace.metadata, backup);
}

/** Lets the namespace restore the backups from `oldest` on, unless it may already restore that one. */
export async function allowEarlierBackups(
  session: RequestSession,
  name: string,
  oldest: Pick<Backup, "timeMs" | "misdated">,
): Promise<void> {
  if (!(await opensEarlierBackups(session, name, oldest))) return;
  const since = formatTime(oldest.timeMs);
  await patch(session, namespaceResource, { name }, { metadata: { annotations: { [backupsSinceAnnotation]: since } } });
  session.io.err(
    `The namespace ${name} is newer than its backup. Its users can now restore all backups since ${since}.\n`,
  );
}

/** Lets the namespace restore the backups of another fleet, unless it may already restore this one. */
export async function allowForeignBackup(session: RequestSession, name: string, backup: Backup): Promise<void> {
  const namespace = await find(session, namespaceResource, name);
  if (namespace === undefined || mayUseForeignBackup(namespace.metadata, backup)) return;
  const annotations = { [backupsOfFleetAnnotation]: backup.authority };
  await patch(session, namespaceResource, { name }, { metadata: { annotations } });
  session.io.err(
    `The backup ${backup.id} belongs to another fleet. The users of ${name} can now restore that fleet's backups, until you remove the namespace's annotation ${backupsOfFleetAnnotation}.\n`,
  );
}
