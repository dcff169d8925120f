/** A claim that waits for a restore. One annotation names the backup; `bramble.io/copying` blocks the pods. */

import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "../../../api/meta/json-annotation.ts";
import { holdAnnotation } from "../../../api/volume-names.ts";
import { toShellWord } from "../../../lib/quote-for-shell.ts";

/** On claims: why the last attempt to restore it has failed. */
export const restoreFailureAnnotation = "bramble.io/restore-failure";
/** On claims: the result of the last restore. */
export const restoredAnnotation = "bramble.io/restored";

const requestSchema = z.object({
  schedule: z.string(),
  /** The backup to restore. If it lacks the claim, the newest earlier backup with the claim is used. */
  backup: z.string(),
  /** Another claim of the same namespace whose saved data this claim gets. */
  source: z.string().optional(),
  /**
   * Set if the restore of the fleet has asked, and no person has chosen the backup over other data. `position` is that
   * of the saved data, or without a backup the last one that the fleet knew. On the board `replacedOn`, a person has
   * given up another fleet, so unrelated data there does not count.
   */
  unlessNewer: z.object({ position: z.string().optional(), replacedOn: z.string().optional() }).optional(),
});
export type RestoreRequest = Readonly<z.infer<typeof requestSchema>>;

/** On claims: the backup that is to be restored, as JSON. */
export const restoreOrder = defineJsonAnnotation("bramble.io/restore-from", requestSchema);

/** The value of `holdAnnotation`, shown with pods that wait. Earlier releases read the request from it: do not reword it. */
export function formatRestoreReason({ schedule, backup }: RestoreRequest): string {
  return `restoring from backup ${schedule}/${backup}`;
}

/** The options with which `bramble backup restore` repeats the request. A claim's user may have written any text there. */
export function formatRestoreOptions({ schedule, backup }: RestoreRequest): string {
  return `--schedule ${toShellWord(schedule)} --backup ${toShellWord(backup)}`;
}

/** Leaves space for the backup's ID in a name. */
const claimNameLengthMax = 200;

/** The name of the new claim that gets the saved data of `source` in a restore beside it. */
export function formatBesideName(source: string, backup: string): string {
  return `${source.slice(0, claimNameLengthMax).replace(/[.-]+$/, "")}-backup-${backup}`;
}

/** The annotations that request the restore. They must be written together. */
export function restoreAnnotations({ schedule, backup, source, unlessNewer }: RestoreRequest): Record<string, string> {
  const request = { schedule, backup, ...(source !== undefined && { source }), ...(unlessNewer && { unlessNewer }) };
  return { ...restoreOrder.entry(request), [holdAnnotation]: formatRestoreReason(request) };
}

/**
 * Reads a claim's restore request. It is valid only while `holdAnnotation` matches it: users and earlier releases
 * cancel or replace a request by changing only that annotation, and the leftover must not replace any data.
 */
export function readRestoreRequest(claim: AnnotatedObject): RestoreRequest | undefined {
  const hold = claim.metadata.annotations?.[holdAnnotation];
  if (hold === undefined) return undefined;
  const order = restoreOrder.read(claim).value;
  return order !== undefined && formatRestoreReason(order) === hold ? order : parseLegacyRestoreRequest(hold);
}

function parseLegacyRestoreRequest(hold: string): RestoreRequest | undefined {
  const [, schedule, backup] = /^restoring from backup ([^/]+)\/(\w+)$/.exec(hold) ?? [];
  return schedule === undefined || backup === undefined ? undefined : { schedule, backup };
}

/**
 * The value of `holdAnnotation` while the pods of a group are stopped and its paths are restored. The leader does not
 * act on it. It names the backup, so that an interrupted restore can be continued.
 */
export function formatPreparingReason({ schedule, backup }: RestoreRequest): string {
  return `preparing a restore from backup ${schedule}/${backup}`;
}

export interface UnfinishedRestore {
  /** Undefined if the command of an earlier release was interrupted while it prepared the restore. */
  readonly request: RestoreRequest | undefined;
  /** True if the leader has no request yet, so the restore goes on only while its command or page runs. */
  readonly isPreparing: boolean;
  /** Why the leader's last attempt has failed. */
  readonly failure: string | undefined;
}

/** Returns the restore that keeps the claim's pods from starting, if there is one. */
export function findUnfinishedRestore(claim: AnnotatedObject): UnfinishedRestore | undefined {
  const { [holdAnnotation]: hold = "", [restoreFailureAnnotation]: failure } = claim.metadata.annotations ?? {};
  const request = readRestoreRequest(claim);
  if (request !== undefined) return { request, isPreparing: false, failure };
  const [isPreparing, schedule, backup] = /^preparing a restore(?: from backup ([^/]+)\/(\w+))?$/.exec(hold) ?? [];
  if (isPreparing === undefined) return undefined;
  const prepared = schedule === undefined || backup === undefined ? undefined : { schedule, backup };
  return { request: prepared, isPreparing: true, failure: undefined };
}
