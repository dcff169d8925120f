/** Takes and releases the hold of a claim. Each write names the version of the claim from which it was decided. */

import { ApiError } from "#api/api-error.ts";
import type { HoldOwner, OperationOrder } from "#api/kinds/claim-operation.ts";
import { hasOperationEnded } from "#api/kinds/claim-operation.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { objectPath } from "#api/resource-path.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { find, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { dataSearchCondition, restoreFailureAnnotation } from "../volume-names.ts";
import { formatOperationReason, formatReleaseCommand, readHold } from "./released-holds.ts";

type Annotations = Readonly<Record<string, string | null>>;

/** The owner of the holds of a restored fleet. It has no time, because the clock of a new board may not be set. */
export const searchOwner = { id: "search", by: "the restore of the fleet" } as const;

/**
 * The merge patch that gives the claim a hold of this owner, or without one releases it. `annotations` may name a hold
 * without an owner. The API refuses the patch with a conflict if the claim has changed.
 */
export function buildHoldPatch(
  claim: PersistentVolumeClaim,
  owner: HoldOwner | undefined,
  annotations: Annotations = {},
) {
  const { uid, resourceVersion } = claim.metadata;
  const { by = null, since = null, claims = null, problem = null, aside = null } = owner ?? {};
  return {
    metadata: { uid, resourceVersion, annotations: { [holdAnnotation]: owner?.text ?? null, ...annotations } },
    spec: { hold: owner === undefined ? null : { id: owner.id, text: owner.text, by, since, claims, problem, aside } },
  };
}

/** Sends `buildHoldPatch`. */
export async function writeHold(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  owner: HoldOwner | undefined,
  annotations: Annotations = {},
): Promise<void> {
  await patchClaim(session, claim, buildHoldPatch(claim, owner, annotations));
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
    if (claim !== undefined && isOwn(claim)) await writeHold(session, claim, undefined);
  }).catch((thrown: unknown) => {
    const command = formatReleaseCommand(name, namespace);
    session.io.err(`Warning: pods still wait for ${name} (${messageOf(thrown)}): release it with \`${command}\`\n`);
  });
}

/** Returns the stored claim, from which a released voter has dropped the fields that it does not know. */
export async function patchClaim(
  session: RequestSession,
  { metadata: { name, namespace = "default" } }: PersistentVolumeClaim,
  body: object,
): Promise<PersistentVolumeClaim> {
  const written = await session.request({
    method: "PATCH",
    path: objectPath(persistentVolumeClaimResource, { name, namespace }),
    query: { fieldValidation: "Ignore" },
    contentType: "application/merge-patch+json",
    body,
  });
  return persistentVolumeClaimResource.schema.parse(written);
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
  { action, claims }: Pick<OperationOrder, "action" | "claims">,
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
  if (purpose.type === "move" || purpose.type === "other") return refusal;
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
  const what = claims[0] && formatOperationReason(present, claims[0]);
  return `${metadata.name} is held by ${by} since ${since} (${what}): ${adviseOnOperation(metadata.name, metadata.namespace)}`;
}
