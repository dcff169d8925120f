/** `bramble volume`: transfers the data of claims as archives between boards and files, while the pods are stopped. */

import { ApiError } from "#api/api-error.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { annotate, askEveryMs, list, read, requireReady } from "#api/typed-requests.ts";
import { selectedNodeAnnotation } from "#api/volume-names.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import type { TransferArchive } from "../contract/archive-transfer.ts";
import { describeHold, explainRefusedHold } from "../contract/claim-holds.ts";
import type { VolumeFlags } from "../contract/claim-operations.ts";
import { isRefusal, readVolumeAndBoard, retryUntilReady } from "../contract/claim-operations.ts";
import { describeSplitClaimGroup } from "../contract/claim-siblings.ts";
import { requireNoTakeoverOn, requireReadablePlan } from "../contract/copy-plan.ts";
import { type CommandWork, runOperation, UnknownOutcomeError } from "../contract/run-operation.ts";
import { listDataOfVolume, warnOfFullTrash } from "../contract/trash-space.ts";

const bindingMsMax = 60_000;

export async function saveVolume(
  session: ObjectSession,
  claimName: string,
  file: string,
  flags: VolumeFlags & { readonly live: boolean; readonly partial: boolean },
  transfer: TransferArchive,
): Promise<void> {
  const claim = await readClaim(session, claimName);
  const { volume, board: from } = await readVolumeAndBoard(session, claim);
  await requireReady(session, from);
  const held = flags.live ? undefined : describeHold(claim);
  if (held !== undefined) throw new UsageError(`${held}; or save it as it is with --live`);
  const { namespace = "default" } = claim.metadata;
  const request = { volume: volume.metadata.name, from, file, partial: flags.partial || flags.live, live: flags.live };
  let problems: readonly string[] = [];
  const save = async (signal: AbortSignal, confirm?: () => Promise<void>) => {
    const confirmed = { ...request, ...(confirm && { confirm }) };
    problems = await transfer(confirmed, signal).catch((thrown: unknown) => {
      if (!(thrown instanceof ApiError && thrown.reason === "Forbidden")) throw thrown;
      return transfer({ ...confirmed, namespace }, signal);
    });
  };
  const work: CommandWork = (signal, confirm) => retryUntilReady(session, signal, () => save(signal, confirm));
  if (flags.live) await session.io.interruptible(save);
  else
    await runOperation(session, { namespace, action: "Save", claims: [{ name: claimName }], force: flags.force, work });
  for (const problem of problems) session.io.err(`Warning: not saved completely: ${problem}\n`);
  session.io.out(`${file} holds the volume of ${claimName}. Keep ${file}.sha256 with it.\n`);
}

export async function restoreVolume(
  session: ObjectSession,
  claimName: string,
  file: string,
  flags: VolumeFlags & { readonly to?: string; readonly fileBytes?: number | undefined },
  transfer: TransferArchive,
): Promise<void> {
  let claim = await readClaim(session, claimName);
  const refusal = explainRefusedHold(claim, { action: "RestoreFile", claims: [{ name: claimName }] });
  if (refusal !== undefined) throw new UsageError(refusal);
  if (claim.spec.volumeName === undefined) {
    if (flags.to === undefined) {
      throw new UsageError(`${claimName} has no volume yet: name the board that gets it, with --to`);
    }
    await requireReady(session, flags.to);
    claim = await bindClaimOnBoard(session, claim, flags.to);
  }
  const { volume, board: from } = await readVolumeAndBoard(session, claim);
  requireReadablePlan(volume);
  const to = flags.to ?? from;
  await requireReady(session, to);
  requireNoTakeoverOn(to, volume);
  const incomingBytes = to === from ? flags.fileBytes : 0;
  await warnOfFullTrash(
    session,
    listDataOfVolume(volume).map((data) => ({ ...data, incomingBytes })),
  );
  const { name } = volume.metadata;
  await runOperation(session, {
    namespace: claim.metadata.namespace ?? "default",
    action: "RestoreFile",
    claims: [{ name: claimName, ...(to !== from && { board: to }) }],
    force: flags.force,
    async work(signal, confirm) {
      let isSent = false;
      const confirmSending = async () => {
        await confirm();
        isSent = true;
      };
      const send = () => transfer({ volume: name, to, file, confirm: confirmSending }, signal);
      await retryUntilReady(session, signal, send).catch((cause: unknown) => {
        if (!isSent || to !== from || isRefusal(cause)) throw cause;
        throw new UnknownOutcomeError(`${to} has not confirmed the restore (${messageOf(cause)})`, { cause });
      });
    },
  });
  session.io.out(`The volume of ${claimName} on ${to} has the content of ${file}.\n`);
  const apart = await describeSplitClaimGroup(session, claim, to);
  if (apart !== undefined) session.io.err(apart);
  if (to === from) return;
  const nodes = await list(session, nodeResource, { fieldSelector: `metadata.name=${from}` });
  if (!nodes.some(isNodeReady))
    session.io.out(`If ${from} returns, it puts its data aside in a claim of its own. That may have newer changes.\n`);
}

export function readClaim(session: ObjectSession, name: string): Promise<PersistentVolumeClaim> {
  return read(session, persistentVolumeClaimResource, name, session.namespace ?? "default");
}

/** Gives the claim a volume on that board, without a pod. */
async function bindClaimOnBoard(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  board: string,
): Promise<PersistentVolumeClaim> {
  await annotate(session, claim, { [selectedNodeAnnotation]: board });
  const { name } = claim.metadata;
  const timeoutError = () => new UsageError(`${name} gets no volume: see \`bramble describe pvc ${name}\``);
  return poll(session.io, { everyMs: askEveryMs, timeoutMs: bindingMsMax, timeoutError }, async () => {
    const now = await readClaim(session, name);
    return now.status.phase === "Bound" && now;
  });
}
