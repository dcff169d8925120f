/** A claim that waits for a restore. One annotation names the backup; `bramble.io/copying` blocks the pods. */

import { quote } from "shlex";
import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { type HoldableClaim, holdEntries, holdReasons, readHold } from "#capabilities/volumes/contract/claim-holds.ts";
import { restoreFailureAnnotation, restoreFromAnnotation } from "#capabilities/volumes/contract/volume-names.ts";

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

export const restoreOrder = defineJsonAnnotation(restoreFromAnnotation, requestSchema);

/** The options with which `bramble backup restore` repeats the request. A claim's user may have written any text there. */
export function formatRestoreOptions({ schedule, backup }: RestoreRequest): string {
  return `--schedule ${quote(schedule)} --backup ${quote(backup)}`;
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
  return { ...restoreOrder.entry(request), ...holdEntries(holdReasons.restoreBackup(request)) };
}

/**
 * Reads a claim's restore request, which is its hold. The details count only while they name the same backup: a person
 * cancels a request by removing only the hold, and the leftover must not replace any data.
 */
export function readRestoreRequest(claim: AnnotatedObject): RestoreRequest | undefined {
  const purpose = readHold(claim)?.purpose;
  if (purpose?.type !== "restoreBackup") return undefined;
  const details = restoreOrder.read(claim).value;
  return details?.schedule === purpose.name.schedule && details.backup === purpose.name.backup ? details : purpose.name;
}

export interface UnfinishedRestore {
  /** Undefined if the hold names no backup. */
  readonly request: RestoreRequest | undefined;
  /** True if the leader does not go on by itself, so the restore needs its command or page. */
  readonly isPreparing: boolean;
  /** Why the leader's last attempt has failed. */
  readonly failure: string | undefined;
}

/** Returns the restore that keeps the claim's pods from starting, if there is one. */
export function findUnfinishedRestore(claim: HoldableClaim): UnfinishedRestore | undefined {
  const failure = claim.metadata.annotations?.[restoreFailureAnnotation];
  const request = readRestoreRequest(claim);
  if (request !== undefined) return { request, isPreparing: false, failure };
  const { purpose, owner } = readHold(claim) ?? {};
  if (purpose?.type !== "prepareBackup") return undefined;
  return {
    request: purpose.name,
    isPreparing: owner?.claims === undefined || owner.problem !== undefined,
    failure: undefined,
  };
}
