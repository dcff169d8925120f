/** Asks the leader to replace the data of claims from a backup, and waits for the result. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import {
  annotate,
  askEveryMs,
  find,
  patch,
  type RequestSession,
  read,
  requireReady,
  retryUntilVoterAnswers,
  warn,
} from "#api/typed-requests.ts";
import { boardLabel, holdAnnotation, selectedNodeAnnotation } from "#api/volume-names.ts";
import { OptionNeededError, readVolumeOf, type VolumeFlags } from "#capabilities/volumes/contract/claim-operations.ts";
import { checkPods, listPodsUsingClaims } from "#capabilities/volumes/contract/claim-pods.ts";
import { requireNoTakeoverOn, requireReadablePlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { runOperation } from "#capabilities/volumes/contract/run-operation.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import type { RestoreRequest } from "../restoring.ts";
import { findUnfinishedRestore } from "../restoring.ts";

export interface ReplaceFlags extends VolumeFlags {
  /** The board to restore to, if the claim has no board or its board is lost. */
  readonly to?: string;
}

/** The expected maximum time until a claim is bound, once its pod exists. */
const bindingMsMax = 5_000;

export interface ClaimRequest {
  readonly claim: PersistentVolumeClaim;
  readonly request: RestoreRequest;
}

export interface Replacement extends ClaimRequest {
  /** The board that gets the data; undefined for a claim without a volume. */
  readonly to?: string;
  /** The claim's volume, if its board is lost. */
  readonly lostVolume?: PersistentVolume;
  /** True if the claim may have no usable data. */
  readonly mustWait: boolean;
  /** The pods that are stopped. */
  readonly pods: readonly Pod[];
}

/**
 * Restores claims that belong together. `others` restores the rest of their group while their pods are stopped. Throws
 * `UsageError`. If nothing was restored, pods continue with the present data, or wait if that is lost. After a partial
 * restore, the pods wait while the leader retries the rest.
 */
export async function restoreClaimsTogether(
  session: RequestSession,
  all: readonly Replacement[],
  flags: ReplaceFlags,
  others?: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  // Claims of several namespaces may be in one group through a shared path. Each operation then encloses the next.
  let restore = others;
  for (const [namespace, batch] of Map.groupBy(all, ({ claim }) => claim.metadata.namespace ?? "default")) {
    const inner = restore;
    restore = () => restoreInNamespace(session, namespace, batch, flags, inner);
  }
  if (restore !== undefined) await session.io.interruptible(restore);
  for (const { claim, to } of all) {
    if (flags.to !== undefined && to !== undefined && flags.to !== to && ownBoardOf(claim) === undefined)
      warn(session.io, `${claim.metadata.name} stays on ${to}, which is connected: see \`bramble volume move\``);
  }
}

async function restoreInNamespace(
  session: RequestSession,
  namespace: string,
  batch: readonly Replacement[],
  flags: ReplaceFlags,
  others: ((signal: AbortSignal) => Promise<void>) | undefined,
): Promise<void> {
  const { claims } = await runOperation(session, {
    namespace,
    action: "RestoreBackup",
    claims: batch.map(({ claim, request: { schedule, backup }, to, lostVolume }) => ({
      name: claim.metadata.name,
      schedule,
      backup,
      ...(lostVolume && { board: to }),
    })),
    force: flags.force,
    ...(others && { work: (signal, confirm) => confirm().then(() => others(signal)) }),
  });
  for (const { claim } of batch) {
    const { state, message } = claims.find(({ name }) => name === claim.metadata.name) ?? {};
    if (state === "HandedOver") await waitForClaimData(session, claim, flags);
    else session.io.out(`The claim ${claim.metadata.name} is restored: ${message}.\n`);
  }
}

/** Chooses the board that gets the claim's data, and changes nothing. Throws `UsageError`. */
export async function planReplacement(
  session: RequestSession,
  wanted: ClaimRequest,
  flags: ReplaceFlags,
): Promise<Replacement> {
  const { claim } = wanted;
  const { name } = claim.metadata;
  if (claim.spec.volumeName === undefined) return { ...wanted, mustWait: true, pods: [] };
  const volume = await readVolumeOf(session, claim);
  requireReadablePlan(volume);
  const board = volume.metadata.labels?.[boardLabel];
  if (board === undefined)
    throw new UsageError(`the volume of ${name} was created by hand: delete the claim, then run this again`);
  const isLost = !(await isConnected(session, board));
  if (isLost && ownBoardOf(claim) !== undefined)
    throw new UsageError(
      `${name} belongs to the board ${board}, which is not connected: start or replace it, or read its data on another board with \`bramble backup restore claim ${name} -n ${claim.metadata.namespace} --beside --to BOARD\``,
    );
  const to = isLost ? flags.to : board;
  if (to === undefined)
    throw new OptionNeededError(
      "to",
      `board ${board}, which has ${name}, is not connected`,
      "start it, or name another with --to",
    );
  await requireReady(session, to);
  requireNoTakeoverOn(to, volume);
  // A namespace's user may not move a volume. An empty patch tests the permission before any pod is stopped.
  if (isLost) await patch(session, persistentVolumeResource, volume.metadata, {});
  const pods = await listPodsUsingClaims(session, claim);
  await checkPods(session, pods, flags, to);
  const mustWait = isLost || findUnfinishedRestore(claim) !== undefined;
  return { ...wanted, to, pods, mustWait, ...(isLost && { lostVolume: volume }) };
}

/** Waits for a restore that is already requested. The claim may have no volume yet. */
export async function waitForClaimData(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  flags: Pick<ReplaceFlags, "to">,
): Promise<void> {
  const own = ownBoardOf(claim);
  if (own !== undefined && !(await isConnected(session, own)))
    return session.io.out(`The claim ${claim.metadata.name} gets its data when a board called ${own} is connected.\n`);
  const to = own ?? flags.to;
  if (to !== undefined) {
    await requireReady(session, to);
    await annotate(session, claim, { [selectedNodeAnnotation]: to });
  }
  await waitUntilRestored(session, claim);
}

async function waitUntilRestored(
  session: RequestSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
): Promise<void> {
  const { io } = session;
  const outcome = await poll(io, { everyMs: askEveryMs, timeoutMs: bindingMsMax }, async (isLate) => {
    const { metadata, spec } = await retryUntilVoterAnswers(session, () =>
      read(session, persistentVolumeClaimResource, name, namespace),
    );
    const { [restoredAnnotation]: restored, [restoreFailureAnnotation]: failure } = metadata.annotations ?? {};
    if (restored !== undefined) return `The claim ${name} is restored: ${restored}.\n`;
    if (failure !== undefined) throw new UsageError(`the claim ${name} is not restored: ${failure}`);
    if (metadata.annotations?.[holdAnnotation] === undefined)
      throw new UsageError(`the restore of ${name} was cancelled: run this again`);
    if (spec.volumeName !== undefined || !isLate()) return undefined;
    const board = metadata.annotations?.[selectedNodeAnnotation];
    return board === undefined
      ? `The claim ${name} gets its data on the board of its first pod, which waits for it.\n`
      : `The claim ${name} has no volume yet. It gets its data as soon as it has one, on ${board}.\n`;
  });
  io.out(outcome);
}

export async function isConnected(session: RequestSession, name: string): Promise<boolean> {
  const node = await find(session, nodeResource, name);
  return node !== undefined && isNodeReady(node);
}
