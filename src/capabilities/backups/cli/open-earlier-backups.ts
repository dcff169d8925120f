/** Lets a namespace that was created again get the data of the deleted one, or of another fleet (`contract/backups-since.ts`). */
import { namespaceResource } from "../../../api/kinds/namespace.ts";
import { formatTime } from "../../../api/meta/time.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { patch } from "../../../cli/objects/typed-requests.ts";
import { ApiClient } from "../../../client/api-client.ts";
import type { Backup } from "../contract/backup-catalogue.ts";
import {
  backupsOfFleetAnnotation,
  backupsSinceAnnotation,
  backupsSinceMs,
  isForeignBackupOpen,
} from "../contract/backups-since.ts";

/** Changes nothing if backups of that time count as the namespace's own already. */
export async function openEarlierBackups(session: ObjectSession, name: string, sinceMs: number): Promise<void> {
  const namespace = await new ApiClient(session.api).find(namespaceResource, { name });
  if (namespace === undefined || backupsSinceMs(namespace.metadata) <= sinceMs) return;
  const since = formatTime(sinceMs);
  await patch(session, namespaceResource, { name }, { metadata: { annotations: { [backupsSinceAnnotation]: since } } });
  session.io.err(
    `The namespace ${name} is newer than its backup. Its users can now restore all backups since ${since}.\n`,
  );
}

/** Changes nothing if the namespace may get this backup of another fleet already. */
export async function openForeignBackup(session: ObjectSession, name: string, backup: Backup): Promise<void> {
  const namespace = await new ApiClient(session.api).find(namespaceResource, { name });
  if (namespace === undefined || isForeignBackupOpen(namespace.metadata, backup)) return;
  const annotations = { [backupsOfFleetAnnotation]: backup.authority };
  await patch(session, namespaceResource, { name }, { metadata: { annotations } });
  session.io.err(
    `The backup ${backup.id} belongs to another fleet. The users of ${name} can now restore that fleet's backups, until you remove the namespace's annotation ${backupsOfFleetAnnotation}.\n`,
  );
}
