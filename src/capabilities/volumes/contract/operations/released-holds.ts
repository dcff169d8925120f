/**
 * The adapter for released peers, which take the text of `bramble.io/copying` for a hold's owner and for its order. This is
 * the only file that words or compares that text. Never reword a sentence: released leaders, boards and pages read them.
 */
import type { HoldOwner, OperationOrder, OrderedClaim } from "#api/kinds/claim-operation.ts";
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { holdAnnotation } from "#api/volume-names.ts";

export interface BackupName {
  readonly schedule: string;
  readonly backup: string;
}

export type HoldPurpose =
  | { readonly type: "move"; readonly to: string }
  | { readonly type: "search" }
  /** Asks the leader to restore the backup. */
  | ({ readonly type: "restoreBackup" } & BackupName)
  /** Belongs to the restore of a backup, but asks for nothing. The earliest releases named no backup. */
  | { readonly type: "prepareBackup"; readonly backup: BackupName | undefined }
  | { readonly type: "other" };

export interface Hold {
  /** For messages only. */
  readonly text: string;
  readonly purpose: HoldPurpose;
  /** Undefined if a person or a released peer has written the hold, or a released voter has dropped the field. */
  readonly owner: HoldOwner | undefined;
}

export interface HoldableClaim extends AnnotatedObject {
  readonly spec?: { readonly hold?: HoldOwner | undefined };
}

export const searchHold = "looking for its newest data, because the fleet's state was restored";

export const mixtureHold = "waiting for a person, because the fleet's state was restored during a restore of its data";

export function formatMoveReason(board: string): string {
  return `moving to ${board}`;
}

export function formatRestoreReason({ schedule, backup }: BackupName): string {
  return `restoring from backup ${schedule}/${backup}`;
}

export function formatPreparingReason({ schedule, backup }: BackupName): string {
  return `preparing a restore from backup ${schedule}/${backup}`;
}

const returnReason = "returning from the trash with its application";

/** The command that brings an application back leaves this hold if it is killed, so the text has the remedy. */
export function formatReturnReason(command: string): string {
  return `${returnReason}; if that command no longer runs, go on with \`${command}\``;
}

export function isReturning(claim: HoldableClaim): boolean {
  return readHold(claim)?.text.startsWith(returnReason) === true;
}

/** The text with which an operation takes a claim. */
export function formatOperationReason({ action }: OperationOrder, claim: OrderedClaim): string {
  const { directory, schedule = "", backup = "" } = claim;
  if (action === "RestoreBackup") return formatPreparingReason({ schedule, backup });
  if (action === "UseDirectory") return `getting the directory ${directory}`;
  return action === "Save" ? "saving to a file" : "restoring from a file";
}

/**
 * The same for a command that runs the operation itself. A released voter drops the owner, so the text names the attempt.
 * Such a command leaves its hold if it is killed, so the text has the remedy too.
 */
export function formatCommandReason(order: OperationOrder, claim: OrderedClaim, namespace: string): string {
  const reason = formatOperationReason(order, claim);
  if (order.action === "RestoreBackup") return reason;
  const release = formatReleaseCommand(claim.name, namespace);
  return `${reason}, attempt ${order.id}; if that command no longer runs, release the claim with \`${release}\``;
}

export function formatReleaseCommand(claim: string, namespace: string | undefined): string {
  return `bramble annotate pvc ${claim} -n ${namespace} ${holdAnnotation}-`;
}

export function readHold({ metadata, spec }: HoldableClaim): Hold | undefined {
  const text = metadata.annotations?.[holdAnnotation];
  if (text === undefined) return undefined;
  return { text, purpose: readHoldPurpose(text), owner: spec?.hold?.text === text ? spec.hold : undefined };
}

function readHoldPurpose(text: string): HoldPurpose {
  if (text === searchHold) return { type: "search" };
  const [, to] = /^moving to (.*)$/.exec(text) ?? [];
  if (to !== undefined) return { type: "move", to };
  const restored = parseBackupName(/^restoring from backup ([^/]+)\/(\w+)$/.exec(text));
  if (restored !== undefined) return { type: "restoreBackup", ...restored };
  const prepared = /^preparing a restore(?: from backup ([^/]+)\/(\w+))?$/.exec(text);
  return prepared === null ? { type: "other" } : { type: "prepareBackup", backup: parseBackupName(prepared) };
}

function parseBackupName(match: RegExpExecArray | null): BackupName | undefined {
  const [, schedule, backup] = match ?? [];
  return schedule === undefined || backup === undefined ? undefined : { schedule, backup };
}

/** Whether the hold is the attempt's. One without an owner counts if it has one of `ownerlessTexts`. */
export function isHeldBy(hold: Hold | undefined, id: string, ownerlessTexts: readonly string[] = []): boolean {
  if (hold === undefined) return false;
  return hold.owner === undefined ? ownerlessTexts.includes(hold.text) : hold.owner.id === id;
}

/** Whether the text is that of a move to this board. */
export function isMoveReason(text: string | undefined, board: string): boolean {
  return text === formatMoveReason(board);
}

/** Whether the hold asks for this backup. */
export function isRestoreReason(hold: Hold | undefined, name: BackupName): boolean {
  return hold?.text === formatRestoreReason(name);
}
