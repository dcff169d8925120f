/** Carries out the deeds of a step. They throw `UsageError` or an `ApiError` below 500 if they are refused. */

import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { MoveStatus } from "#api/kinds/volume-move.ts";
import { find, patch, type RequestSession, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import { unreachable } from "#lib/assert.ts";
import { formatMegabytes } from "#lib/byte-text.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { buildHoldPatch } from "../../contract/claim-holds.ts";
import { assignVolume, retryUntilReady } from "../../contract/claim-operations.ts";
import { checkPods, deletePod } from "../../contract/claim-pods.ts";
import { annotateVolume } from "../../contract/volume-requests.ts";
import { openBoardSink, openBoardSource, pipeArchive } from "../archives/archive-ends.ts";
import { boardOf, type Member, nameOf } from "./fleet-state.ts";
import { type Deed, isHeld } from "./step.ts";

export interface DeedPorts {
  readonly session: RequestSession;
  readonly boards: BoardStreams;
  /** Aborts at the end of the term. */
  readonly signal: AbortSignal;
  /** Also aborts when the order is withdrawn or replaced. */
  readonly calledOff: AbortSignal;
  /** Shows how far a move's archive has come. */
  showProgress(note: string): Promise<unknown>;
}

/** Each note is a write on every voter. */
const progressEveryMs = 30_000;

export async function carryOut(ports: DeedPorts, deed: Deed): Promise<void> {
  const { session } = ports;
  switch (deed.type) {
    case "checkPods":
      return checkPods(session, deed.pods, deed, deed.board);
    case "stopPod":
      return deletePod(session, deed.pod, deed.isAway);
    case "setHold": {
      const { claim, hold, annotations } = deed;
      return patch(session, persistentVolumeClaimResource, claim.metadata, buildHoldPatch(claim, hold, annotations));
    }
    case "annotate":
      return annotateVolume(session, deed.volume, deed.annotations);
    case "assign":
      return assignVolume(session, deed.volume, deed.board, deed.annotations);
    case "removeOld":
      return removeDirectory(ports, deed.volume, deed.board);
    case "sendArchives":
      return sendArchives(ports, deed.members, deed.move);
    case "copyBack":
      return copyBack(ports, deed.volume, deed.source);
    default:
      return unreachable(deed);
  }
}

/** No volume changes its board before all archives have arrived. */
async function sendArchives(ports: DeedPorts, members: readonly Member[], move: MoveStatus): Promise<void> {
  const { session, showProgress } = ports;
  const { from, to } = move;
  const arrived: PersistentVolume[] = [];
  try {
    for (const { volume } of members) {
      await transfer(ports, { volume, board: from }, { volume, board: to }, showProgress);
      arrived.push(volume);
    }
    ports.calledOff.throwIfAborted();
    for (const member of members)
      if (!(await retryUntilVoterAnswers(session, () => isStillUnused(session, member, move))))
        throw new UsageError(
          `pods may have changed ${nameOf(member)} during the copy, as its hold was removed: try again`,
        );
  } catch (thrown) {
    for (const volume of arrived) await removeDirectory(ports, volume, to);
    throw thrown;
  }
  for (const { volume } of members) await retryUntilVoterAnswers(session, () => assignVolume(session, volume, to));
}

async function isStillUnused(session: RequestSession, { volume, claim }: Member, status: MoveStatus): Promise<boolean> {
  if (claim === undefined) {
    const { spec } = await read(session, persistentVolumeResource, volume.metadata.name);
    return sameJson(spec.claimRef, volume.spec.claimRef);
  }
  const { name, namespace } = claim.metadata;
  return isHeld({ status }, await read(session, persistentVolumeClaimResource, name, namespace));
}

async function copyBack(ports: DeedPorts, volume: PersistentVolume, source: string): Promise<void> {
  const { namespace, name } = volume.spec.claimRef ?? {};
  const aside = await find(ports.session, persistentVolumeResource, source);
  if (aside === undefined || aside.spec.claimRef?.namespace !== namespace)
    throw new UsageError(`the volume with the former data of ${name} is gone`);
  const board = boardOf(volume) ?? "";
  await transfer(ports, { volume: aside, board }, { volume, board }).catch((cause: unknown) => {
    ports.calledOff.throwIfAborted();
    throw new UsageError(`the former data in ${source} cannot be copied back: ${messageOf(cause)}`, { cause });
  });
}

/** The order is complete without this, so a failure is only a warning. */
async function removeDirectory(ports: DeedPorts, volume: PersistentVolume, board: string): Promise<void> {
  const { session, boards, signal } = ports;
  const remove = async () => (await boards.open(board, { type: "volumeRemove", ...locate(volume) }, signal)).close();
  await askBoards(session, signal, remove).catch((thrown: unknown) =>
    session.io.err(`${board} still has its directory of ${volume.metadata.name}: ${messageOf(thrown)}`),
  );
}

interface Place {
  readonly volume: PersistentVolume;
  readonly board: string;
}

function transfer(ports: DeedPorts, from: Place, to: Place, show?: DeedPorts["showProgress"]): Promise<void> {
  const { session, boards, calledOff: signal } = ports;
  return askBoards(session, signal, async () => {
    using ends = new DisposableStack();
    const close = (end: { close(): void }) => end.close();
    const sent = { ...locate(from.volume), partial: false, live: false };
    const source = ends.adopt(await openBoardSource(boards, from.board, sent, signal), close);
    const { sizeBytes } = source;
    const sink = ends.adopt(await openBoardSink(boards, to.board, { ...locate(to.volume), sizeBytes }, signal), close);
    let notedMs = session.io.nowMs();
    await pipeArchive(source, sink, async (bytes) => {
      signal.throwIfAborted();
      if (session.io.nowMs() - notedMs < progressEveryMs) return;
      notedMs = session.io.nowMs();
      await show?.(`copied ${formatMegabytes(bytes)} of about ${formatMegabytes(Math.max(bytes, sizeBytes))} MB`);
    });
  });
}

/** Repeats the request while a board is not ready. Any other failure is a refusal. */
function askBoards(session: RequestSession, signal: AbortSignal, request: () => Promise<void>): Promise<void> {
  const attempt = () => request().catch((thrown: unknown) => Promise.reject(toApiError(thrown)));
  return retryUntilReady(session, signal, attempt).catch((cause: unknown) => {
    signal.throwIfAborted();
    throw new UsageError(messageOf(cause), { cause });
  });
}

function locate({ metadata: { name }, spec }: PersistentVolume) {
  if (spec.local === undefined) throw new Error(`persistentvolume "${name}" is not a directory of one board`);
  return { volume: name, path: spec.local.path };
}
