/** Has the leader replace the data of one claim by that of a backup, and waits for it. */

import { nodeResource } from "../../api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "../../api/kinds/persistent-volume-claim.ts";
import {
  type RestoreRequest,
  restoredAnnotation,
  restoreFailureAnnotation,
  restoreRequestOf,
  restoringText,
} from "../../api/rules/backup/restoring.ts";
import { boardLabel, copyingAnnotation, selectedNodeAnnotation } from "../../api/volume-names.ts";
import { ApiClient } from "../../client/api-client.ts";
import { UsageError } from "../../lib/errors.ts";
import type { ObjectSession } from "../objects/object-session.ts";
import { assign, readVolumeOf, requireReady } from "../volumes/copy-volume.ts";
import { annotate, askEveryMs, insist, isReady, read, requireReadablePlan } from "../volumes/volume-requests.ts";
import { type VolumeFlags, withoutPods } from "../volumes/without-pods.ts";

export interface ReplaceFlags extends VolumeFlags {
  /** The board for a claim that has none, or a lost one. */
  readonly to?: string;
}

/** A claim whose pod exists gets its volume within this time. */
const bindingMsMax = 5_000;

/** Throws `UsageError`. After a failure, pods go on with the present data, or wait if that is lost. */
export async function replaceData(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  request: RestoreRequest,
  flags: ReplaceFlags,
): Promise<void> {
  const { name } = claim.metadata;
  const why = restoringText(request);
  const outcomes = { [restoredAnnotation]: null, [restoreFailureAnnotation]: null };
  if (claim.spec.volumeName === undefined) {
    await annotate(session, claim, { ...outcomes, [copyingAnnotation]: why });
    return awaitData(session, claim, flags);
  }
  const volume = await readVolumeOf(session, claim);
  const board = volume.metadata.labels?.[boardLabel];
  if (board === undefined)
    throw new UsageError(`the volume of ${name} was created by hand: delete the claim, then run this again`);
  requireReadablePlan(volume);
  const isLost = !(await isConnected(session, board));
  const to = isLost ? flags.to : board;
  if (to === undefined)
    throw new UsageError(`board ${board}, which has ${name}, is not connected: start it, or name another with --to`);
  await requireReady(session, to);
  await annotate(session, claim, outcomes);
  const mustWait = isLost || restoreRequestOf(claim) !== undefined;
  await withoutPods(session, claim, { why, board: to, outlasts: mustWait }, flags, async (signal) => {
    if (isLost) {
      await insist(session, () => assign(session, volume, to));
      // An attempt on the lost board has failed meanwhile.
      await annotate(session, claim, outcomes);
    }
    await untilRestored(session, claim, signal);
  });
  if (flags.to !== undefined && flags.to !== to)
    session.io.err(`Warning: ${name} stays on ${to}, which is connected: see \`bramble volume move\`\n`);
}

/** For a claim that waits for its data already, and may have no volume. */
export async function awaitData(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  { to }: ReplaceFlags,
): Promise<void> {
  if (to !== undefined) {
    await requireReady(session, to);
    await annotate(session, claim, { [selectedNodeAnnotation]: to });
  }
  await untilRestored(session, claim, session.io.signal);
}

async function untilRestored(
  session: ObjectSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  signal: AbortSignal,
): Promise<void> {
  const { io } = session;
  const startMs = io.nowMs();
  for (;;) {
    const { metadata, spec } = await insist(session, () =>
      read(session, persistentVolumeClaimResource, name, namespace),
    );
    const { [restoredAnnotation]: restored, [restoreFailureAnnotation]: failure } = metadata.annotations ?? {};
    if (restored !== undefined) return io.out(`The claim ${name} is restored: ${restored}.\n`);
    if (failure !== undefined) throw new UsageError(`the claim ${name} is not restored: ${failure}`);
    if (metadata.annotations?.[copyingAnnotation] === undefined)
      throw new UsageError(`the restore of ${name} was called off: run this again`);
    if (spec.volumeName === undefined && io.nowMs() - startMs > bindingMsMax)
      return io.out(`The claim ${name} gets its data on the board of its first pod, which waits for it.\n`);
    signal.throwIfAborted();
    await io.pause(askEveryMs);
  }
}

async function isConnected(session: ObjectSession, name: string): Promise<boolean> {
  const node = await new ApiClient(session.api).find(nodeResource, { name });
  return node !== undefined && isReady(node);
}
