/**
 * Limits which backups a namespace may restore. A backup that is older than the namespace has the data of a deleted
 * namespace of the same name, which may have had other owners.
 */
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Backup } from "./backup-catalogue.ts";

/** On a Namespace, by restores: the time from which backups count as its own, if that is before its creation. */
export const backupsSinceAnnotation = "bramble.io/backups-since";

/** The time of the oldest backup that the namespace's claims may get. */
export function oldestAllowedMs({ creationTimestamp = "", annotations }: Partial<ObjectMeta>): number {
  return parseTime(annotations?.[backupsSinceAnnotation] ?? "") ?? parseTime(creationTimestamp) ?? 0;
}

/** Whether the backup was made before the namespace, so that only an administrator can open it. */
export function isOlderThanNamespace(
  metadata: Partial<ObjectMeta>,
  { timeMs, misdated = [] }: Pick<Backup, "timeMs" | "misdated">,
): boolean {
  return timeMs < oldestAllowedMs(metadata) && !misdated.includes(metadata.uid ?? "");
}

/** On a Namespace, by restores: the `authority` of another fleet whose backups its claims may get. */
export const backupsOfFleetAnnotation = "bramble.io/backups-of-fleet";

/**
 * Whether a namespace may restore another fleet's backup. A backup older than the namespace always passes here, because
 * `isOlderThanNamespace` decides on it.
 */
export function mayUseForeignBackup(
  { creationTimestamp = "", annotations }: Partial<ObjectMeta>,
  { timeMs, authority }: Pick<Backup, "timeMs" | "authority">,
): boolean {
  return timeMs < (parseTime(creationTimestamp) ?? 0) || annotations?.[backupsOfFleetAnnotation] === authority;
}
