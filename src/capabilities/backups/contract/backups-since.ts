/**
 * Backups name claims by their namespace's name. A backup that is older than a namespace has the data of a deleted one,
 * which may have had other owners.
 */
import type { ObjectMeta } from "../../../api/meta/object-meta.ts";
import { parseTime } from "../../../api/meta/time.ts";

/** On a Namespace, by restores: the time from which backups count as its own, if that is before its creation. */
export const backupsSinceAnnotation = "bramble.io/backups-since";

/** The time of the oldest backup that the namespace's claims may get. */
export function backupsSinceMs({ creationTimestamp = "", annotations }: Partial<ObjectMeta>): number {
  return parseTime(annotations?.[backupsSinceAnnotation] ?? "") ?? parseTime(creationTimestamp) ?? 0;
}
