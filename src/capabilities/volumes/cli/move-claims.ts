/** `bramble volume move`: orders the move of a claim's volume, and watches it (`docs/design/drains.md`). */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { isMoveUnderWay, isStatusOf, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { askEveryMs, list, patch, read, requireReady, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { adviseOnOperation, describeHold } from "../contract/claim-holds.ts";
import { readVolumeAndBoard, type VolumeFlags } from "../contract/claim-operations.ts";
import { findTiedClaims, type PlacedClaim } from "../contract/claim-siblings.ts";
import { watchOrder } from "../contract/watch-order.ts";
import { readClaim } from "./copy-volume.ts";
import { ProgressPrinter } from "./progress-printer.ts";

export interface MoveFlags extends VolumeFlags {
  readonly to: string;
  /** Sends the whole volume as an archive through a voter, while the pods are stopped. */
  readonly archive: boolean;
  /** Leaves the claims of the application's other pods where they are. */
  readonly only?: boolean;
}

/** A move that takes `claim` along. `volume` has the order, and may be another claim's. */
interface GivenMove {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
  readonly order: MoveOrder;
}

/** The time for an election, and for the cleanup after an archive. */
const endMsMax = 120_000;

export async function moveVolume(session: ObjectSession, name: string, flags: MoveFlags): Promise<void> {
  const { io } = session;
  const { to } = flags;
  const claim = await readClaim(session, name);
  const own = { claim, ...(await readVolumeAndBoard(session, claim)) };
  const running = await findMove(session, claim);
  if (running !== undefined) {
    if (running.order.to === to && (running.order.archive === "Always") === flags.archive)
      return watchMove(session, running);
    if (to !== own.board) await requireReady(session, to);
    await callOffMove(session, running);
    return moveVolume(session, name, flags);
  }
  await requireReady(session, to);
  const { siblings, companions } = await findTiedClaims(session, claim);
  if (own.board === to) {
    io.out(`The volume of ${name} is on ${to} already.\n`);
    const held = describeHold(claim);
    if (held !== undefined) io.err(`Warning: ${held}\n`);
  } else await requireReady(session, own.board);
  const online = (await list(session, nodeResource)).filter(isNodeReady).map(({ metadata }) => metadata.name);
  const moving = [own, ...siblings].filter(
    ({ board }) => board !== to && (board === own.board || online.includes(board)),
  );
  const others = moving.filter((one) => one !== own);
  if (others.length > 0) io.err(`also moving ${joinNames(others)}, which the same pods use\n`);
  // An order takes along the other claims on the same board. From a further board, only those of the same pods come.
  for (const [first] of Map.groupBy(moving, ({ board }) => board).values()) {
    if (first === undefined) continue;
    const move = await orderMove(session, first, first === own ? flags : { ...flags, only: true });
    await watchMove(session, move, first === own ? companions.filter(({ board }) => board === own.board) : []);
  }
}

/** Finds the order that moves the claim, unless it has ended. */
export async function findMove(session: ObjectSession, claim: PersistentVolumeClaim): Promise<GivenMove | undefined> {
  const movesClaim = ({ metadata, spec, status: { move } }: PersistentVolume) => {
    if (spec.move === undefined) return false;
    if (move === undefined || !isStatusOf(spec.move, move)) return metadata.name === claim.spec.volumeName;
    return isMoveUnderWay(move) && move.volumes.some(({ name }) => name === claim.spec.volumeName);
  };
  const volumes = await list(session, persistentVolumeResource).catch(ignoreStatus(httpStatus.forbidden));
  const volume = volumes?.find(movesClaim);
  return volume?.spec.move && { claim, volume, order: volume.spec.move };
}

/** Throws `UsageError` if the new board has the volume already. */
export async function callOffMove(session: ObjectSession, { claim, volume, order }: GivenMove): Promise<void> {
  const { name } = claim.metadata;
  await patch(session, persistentVolumeResource, volume.metadata, { spec: { move: null } });
  const timeoutError = () => new UsageError("the leader has not ended the move yet: see `bramble status`");
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: endMsMax, timeoutError }, async () => {
    const readVolume = () => read(session, persistentVolumeResource, volume.metadata.name);
    return !isMoveUnderWay((await retryUntilVoterAnswers(session, readVolume)).status.move);
  });
  if ((await readVolumeAndBoard(session, claim)).board === order.to)
    throw new UsageError(`too late to stop: ${name} has been handed to ${order.to}, with all its data`);
  session.io.out(`The move of ${name} to ${order.to} is called off.\n`);
}

async function orderMove(session: ObjectSession, { claim, volume }: PlacedClaim, flags: MoveFlags): Promise<GivenMove> {
  const { to, force, only } = flags;
  const id = volume.metadata.resourceVersion ?? "";
  const order: MoveOrder = { id, to, force, archive: flags.archive ? "Always" : "Never", paused: false, only };
  const move = { ...order, only: only === true || null, drain: null, by: null };
  await retryUntilVoterAnswers(session, () =>
    patch(session, persistentVolumeResource, volume.metadata, { spec: { move } }),
  );
  return { claim, volume, order };
}

/** Throws `UsageError` if the move fails. Says which of the application's `companions` the leader takes along. */
export async function watchMove(session: ObjectSession, move: GivenMove, companions: readonly PlacedClaim[] = []) {
  const { claim, volume, order } = move;
  const printer = new ProgressPrinter(session.io);
  let hasBegun = false;
  const { phase, message } = await watchOrder<MoveStatus>(session, {
    noun: "move",
    advice: adviseOnOperation(claim.metadata.name, claim.metadata.namespace),
    async read() {
      const { spec, status } = await read(session, persistentVolumeResource, volume.metadata.name);
      return {
        isOrdered: spec.move?.id === order.id,
        status: isStatusOf(order, status.move) ? status.move : undefined,
      };
    },
    show(status) {
      if (!hasBegun && status.phase !== "Failed") printCompanions(session, companions, order, status);
      hasBegun = true;
      printer.showMove(status);
    },
    isOver: (status) => !isMoveUnderWay(status),
  });
  if (phase !== "Moved") throw new UsageError(message);
}

function printCompanions({ io }: ObjectSession, all: readonly PlacedClaim[], { only }: MoveOrder, status: MoveStatus) {
  const { from, to, volumes } = status;
  const along = all.filter(({ volume }) => volumes.some(({ name }) => name === volume.metadata.name));
  const staying = all.filter((one) => !along.includes(one));
  if (along.length > 0)
    io.err(`also moving ${joinNames(along)}, which the same application uses; with --only, that stays on ${from}\n`);
  if (staying.length > 0 && only !== true)
    io.err(
      `Warning: ${joinNames(staying)} of the same application stays on ${from}, because ${to} does not suit its pods or its volume\n`,
    );
}

function joinNames(placed: readonly PlacedClaim[]): string {
  return placed.map(({ claim }) => claim.metadata.name).join(", ");
}
