/**
 * A claim that waits for its data from a backup. The request is the value of `bramble.io/copying`, so one annotation both
 * keeps pods off the claim and names the backup.
 */
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { copyingAnnotation } from "../../../api/volume-names.ts";

/** On claims: why the last attempt to restore it has failed. */
export const restoreFailureAnnotation = "bramble.io/restore-failure";
/** On claims: what the last restore has done. */
export const restoredAnnotation = "bramble.io/restored";

export interface RestoreRequest {
  readonly schedule: string;
  /** The claim gets the data of this backup, or of the last one before it that has the claim. */
  readonly backup: string;
}

export function restoringText({ schedule, backup }: RestoreRequest): string {
  return `restoring from backup ${schedule}/${backup}`;
}

export function restoreRequestOf({ metadata }: ApiObject): RestoreRequest | undefined {
  const text = metadata.annotations?.[copyingAnnotation] ?? "";
  const [, schedule, backup] = /^restoring from backup ([^/]+)\/(\w+)$/.exec(text) ?? [];
  return schedule === undefined || backup === undefined ? undefined : { schedule, backup };
}
