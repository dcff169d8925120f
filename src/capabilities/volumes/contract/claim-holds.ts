/** Reads, takes and releases the hold of a claim. Each write names the version of the claim from which it was decided. */

import { ApiError } from "#api/api-error.ts";
import {
  type HoldOwner,
  hasOperationEnded,
  type OperationOrder,
  type OrderedClaim,
} from "#api/kinds/claim-operation.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import {
  type BackupName,
  type HoldPurpose,
  holdPurposeAnnotation,
  holdPurposeRecord,
} from "#api/rules/volumes/hold-purpose.ts";
import { find, patch, type RequestSession, retryUntilVoterAnswers, warn } from "#api/typed-requests.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { dataSearchCondition, restoreFailureAnnotation } from "./volume-names.ts";

export interface HoldReason {
  /** For people only. */
  readonly text: string;
  /** Undefined if no code decides by it, as for a save, and for a hold that a person has written. */
  readonly purpose?: HoldPurpose | undefined;
}

export interface Hold extends HoldReason {
  /** Undefined if a person has written the hold, or the claim was created with it. */
  readonly owner?: Omit<HoldOwner, "text"> | undefined;
}

export interface HoldableClaim extends AnnotatedObject {
  readonly spec?: { readonly hold?: HoldOwner | undefined };
}

export const holdReasons = {
  move: (to: string): HoldReason => ({ text: `moving to ${to}`, purpose: { type: "move", to } }),
  search: { text: "looking for its newest data, because the fleet's state was restored", purpose: { type: "search" } },
  mixture: { text: "waiting for a person, because the fleet's state was restored during a restore of its data" },
  restoreBackup: ({ schedule, backup }: BackupName): HoldReason => ({
    text: `restoring from backup ${schedule}/${backup}`,
    purpose: { type: "restoreBackup", name: { schedule, backup } },
  }),
  prepareBackup: ({ schedule, backup }: BackupName): HoldReason => ({
    text: `preparing a restore from backup ${schedule}/${backup}`,
    purpose: { type: "prepareBackup", name: { schedule, backup } },
  }),
  /** The command that brings an application back leaves this hold if it is killed, so the text has the remedy. */
  return: (command: string): HoldReason => ({
    text: `returning from the trash with its application; if that command no longer runs, go on with \`${command}\``,
    purpose: { type: "return" },
  }),
} as const;

/** The reason with which an operation takes a claim. */
export function operationReason({ action }: OperationOrder, claim: OrderedClaim): HoldReason {
  const { directory, schedule = "", backup = "" } = claim;
  if (action === "RestoreBackup") return holdReasons.prepareBackup({ schedule, backup });
  if (action === "UseDirectory") return { text: `getting the directory ${directory}` };
  return { text: action === "Save" ? "saving to a file" : "restoring from a file" };
}

/** The owner of the holds of a restored fleet. It has no time, because the clock of a new board may not be set. */
export const searchOwner = { id: "search", by: "the restore of the fleet" } as const;

/** A purpose and an owner count only for the text that was written with them, so changing that text ends both. */
export function readHold(claim: HoldableClaim): Hold | undefined {
  const text = claim.metadata.annotations?.[holdAnnotation];
  if (text === undefined) return undefined;
  const record = holdPurposeRecord.read(claim).value;
  const owner = claim.spec?.hold;
  return {
    text,
    purpose: record?.text === text ? record.purpose : undefined,
    owner: owner?.text === text ? owner : undefined,
  };
}

export function isReturning(claim: HoldableClaim): boolean {
  return readHold(claim)?.purpose?.type === "return";
}

/** The annotations of a claim that is held for this reason. */
export function holdEntries({ text, purpose }: HoldReason): Record<string, string> {
  return { [holdAnnotation]: text, ...(purpose && holdPurposeRecord.entry({ text, purpose })) };
}

/** The merge patch that gives the claim this hold, or releases it. The API refuses it with a conflict if the claim has changed. */
export function buildHoldPatch(
  { metadata: { uid, resourceVersion } }: PersistentVolumeClaim,
  hold: Hold | undefined,
  more: Readonly<Record<string, string | null>> = {},
) {
  const annotations = {
    [holdAnnotation]: null,
    [holdPurposeAnnotation]: null,
    ...(hold && holdEntries(hold)),
    ...more,
  };
  const metadata = { uid, resourceVersion, annotations };
  if (hold?.owner === undefined) return { metadata, spec: { hold: null } };
  const { id, by = null, since = null, claims = null, problem = null, aside = null } = hold.owner;
  return { metadata, spec: { hold: { id, text: hold.text, by, since, claims, problem, aside } } };
}

/** Repeats a decision and its write while others change the same object. */
export async function retryAfterConflict<T>(session: RequestSession, action: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await retryUntilVoterAnswers(session, action);
    } catch (thrown) {
      if (!(thrown instanceof ApiError && thrown.reason === "Conflict")) throw thrown;
      await session.io.pause(50);
    }
  }
}

/** Releases the claim if `isOwn` still accepts it. A failure is a warning, with the command that releases it. */
export async function releaseHold(
  session: RequestSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  isOwn: (claim: PersistentVolumeClaim) => boolean,
): Promise<void> {
  await retryAfterConflict(session, async () => {
    const claim = await find(session, persistentVolumeClaimResource, name, namespace);
    if (claim !== undefined && isOwn(claim))
      await patch(session, persistentVolumeClaimResource, claim.metadata, buildHoldPatch(claim, undefined));
  }).catch((thrown: unknown) => {
    const command = formatReleaseCommand(name, namespace);
    warn(session.io, `pods still wait for ${name} (${messageOf(thrown)}): release it with \`${command}\``);
  });
}

/** Says who holds the claim, for what and since when, and what to do. Undefined if it is free. */
export function describeHold(claim: PersistentVolumeClaim): string | undefined {
  const hold = readHold(claim);
  if (hold === undefined) return undefined;
  const { name, namespace } = claim.metadata;
  const { by, since, claims, problem } = hold.owner ?? {};
  const owner = `${by === undefined ? "" : ` by ${by}`}${since === undefined ? "" : ` since ${since}`}`;
  const held = toOneLine(`${name} is held${owner} (${hold.text})`, 600);
  if (problem !== undefined) return `${held}: ${toOneLine(problem, 2_000)}`;
  if (claims !== undefined) return `${held}: ${adviseOnOperation(name, namespace)}`;
  // The search keeps pods from older data, so nobody is advised to remove its hold.
  if (findCondition(claim.status.conditions, dataSearchCondition) !== undefined)
    return `${held}: wait until it has its newest data, or see \`bramble describe pvc ${name} -n ${namespace}\``;
  return `${held}: wait, or call that off with \`${formatReleaseCommand(name, namespace)}\``;
}

export function formatReleaseCommand(claim: string, namespace: string | undefined): string {
  return `bramble annotate pvc ${claim} -n ${namespace} ${holdAnnotation}-`;
}

export function formatOperationCommand(claim: string, namespace: string | undefined): string {
  return `bramble volume operation ${claim} -n ${namespace}`;
}

export function adviseOnOperation(claim: string, namespace: string | undefined): string {
  return `watch that with \`${formatOperationCommand(claim, namespace)}\`, or call it off with --undo`;
}

/** The reasons of a search that does not end by itself within a minute or two. */
const lastingSearchReasons = ["KeptBoardAway", "NewestUnknown", "ClaimNotBound", "NoNewerData"];

/**
 * Says why the order may not take the claim; undefined if it may. A person's choice of data takes over a hold that only
 * waits for data: that of the search, of a backup that nobody watches, and of a halted operation.
 */
export function explainRefusedHold(
  claim: PersistentVolumeClaim,
  { action, claims }: { readonly action: OperationOrder["action"]; readonly claims: readonly OrderedClaim[] },
): string | undefined {
  const hold = readHold(claim);
  if (hold === undefined) return undefined;
  const refusal = describeHold(claim);
  if (action === "Save") return refusal;
  const { owner, purpose } = hold;
  if (owner?.claims !== undefined) {
    const isWhole = owner.claims.every((name) => claims.some((one) => one.name === name));
    return owner.problem !== undefined && isWhole ? undefined : refusal;
  }
  if (purpose === undefined || purpose.type === "move" || purpose.type === "return") return refusal;
  if (action === "RestoreBackup") return undefined;
  const search = findCondition(claim.status.conditions, dataSearchCondition);
  if (search !== undefined)
    return action === "UseDirectory" || lastingSearchReasons.includes(search.reason ?? "") ? undefined : refusal;
  const hasFailed = claim.metadata.annotations?.[restoreFailureAnnotation] !== undefined;
  return hasFailed || claim.spec.volumeName === undefined ? undefined : refusal;
}

/** Says why the claim cannot take this order in place of its present one; undefined if it can. */
export function explainRefusedOrder(claim: PersistentVolumeClaim, order: OperationOrder): string | undefined {
  const { metadata, spec, status } = claim;
  const present = spec.operation;
  if (present === undefined) return undefined;
  const progress = status.operation?.id === present.id ? status.operation : undefined;
  if (progress !== undefined && hasOperationEnded(progress)) return undefined;
  if (progress?.phase === "Halted") return explainRefusedHold(claim, order);
  const { by, since, claims } = present;
  const what = claims[0] && operationReason(present, claims[0]).text;
  return `${metadata.name} is held by ${by} since ${since} (${what}): ${adviseOnOperation(metadata.name, metadata.namespace)}`;
}
