/** `bramble volume move`: orders the move of a claim's volume, and watches it (`docs/design/drains.md`). */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { isMoveUnderWay, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { objectPath } from "#api/resource-path.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import { askEveryMs, list, patch, read, requireReady, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import type { TransferArchive } from "../contract/archive-transfer.ts";
import { readVolumeAndBoard, type VolumeFlags } from "../contract/claim-operations.ts";
import { findTiedClaims, type PlacedClaim } from "../contract/claim-siblings.ts";
import { type FleetState, type Member, nameOf } from "../contract/moves/fleet-state.ts";
import { listMovingVolumes } from "../contract/moves/moving-volumes.ts";
import { isStatusOf } from "../contract/moves/plan-move.ts";
import { releaseHold } from "../contract/operations/claim-holds.ts";
import { isMoveReason, readHold } from "../contract/operations/released-holds.ts";
import { readClaim } from "./copy-volume.ts";
import { ignoreForbidden, LocalOrders } from "./local-orders.ts";
import { ProgressPrinter, watchOrder } from "./watch-order.ts";

export interface MoveFlags extends VolumeFlags {
  readonly to: string;
  /** Sends the whole volume as an archive through a voter, while the pods are stopped. */
  readonly archive: boolean;
  /** Leaves the claims of the application's other pods where they are. */
  readonly only?: boolean;
}

/** The time for an election, and for the cleanup after an archive. */
const endMsMax = 120_000;

export async function moveVolume(
  session: ObjectSession,
  name: string,
  flags: MoveFlags,
  transfer: TransferArchive,
): Promise<void> {
  const { to } = flags;
  const claim = await readClaim(session, name);
  const own = { claim, ...(await readVolumeAndBoard(session, claim)) };
  const running = (await list(session, persistentVolumeResource)).find((volume) => isMoving(volume, own));
  const earlier = running?.spec.move;
  if (running !== undefined && earlier !== undefined) {
    const from = running.status.move?.from ?? own.board;
    if (earlier.to === to && (earlier.archive === "Always") === flags.archive)
      return requireMoved(await watchMove(session, { ...own, volume: running, board: from }, earlier));
    if (to !== from) await requireReady(session, to);
    await patch(session, persistentVolumeResource, running.metadata, { spec: { move: null } });
    await awaitEndOfMove(session, running);
    const isStopped = (await readVolumeAndBoard(session, claim)).board === from;
    if (!isStopped)
      throw new UsageError(`too late to stop: ${name} has been handed to ${earlier.to}, with all its data`);
    session.io.out(`The move of ${name} to ${earlier.to} is called off.\n`);
    return moveVolume(session, name, flags, transfer);
  }
  await requireReady(session, to);
  const { siblings, companions } = await findTiedClaims(session, claim);
  const group = [own, ...siblings];
  for (const { claim: arrived } of [...group, ...companions].filter(({ board }) => board === to)) {
    // Releases a claim that is still held because a command that carried out the move itself was killed.
    const isLeft = (one: PersistentVolumeClaim) => isMoveReason(readHold(one)?.text, to);
    if (isLeft(arrived)) await releaseHold(session, arrived, isLeft);
  }
  if (own.board === to) session.io.out(`The volume of ${name} is on ${to} already.\n`);
  else await requireReady(session, own.board);
  const online = (await list(session, nodeResource)).filter(isNodeReady).map(({ metadata }) => metadata.name);
  const moving = group.filter(({ board }) => board !== to && (board === own.board || online.includes(board)));
  const others = moving.filter((one) => one !== own);
  if (others.length > 0) session.io.err(`also moving ${joinNames(others)}, which the same pods use\n`);
  if (own.board !== to && companions.some(({ board }) => board === own.board))
    await printCompanions(session, own, group, flags);
  // An order takes along the other claims on the same board. From a further board, only those of the same pods come.
  for (const [first] of Map.groupBy(moving, ({ board }) => board).values()) {
    if (first === undefined) continue;
    requireMoved(await moveGroup(session, first, first === own ? flags : { ...flags, only: true }, transfer));
  }
}

async function printCompanions(session: ObjectSession, own: PlacedClaim, group: readonly Member[], flags: MoveFlags) {
  const fleet = await readNamespace(session, own.claim.metadata.namespace);
  const { moving, staying } = listMovingVolumes(fleet, own.volume, flags);
  const along = moving.filter((member) => !group.some((one) => nameOf(one) === nameOf(member)));
  if (along.length > 0)
    session.io.err(
      `also moving ${joinNames(along)}, which the same application uses; with --only, that stays on ${own.board}\n`,
    );
  if (staying.length > 0 && flags.only !== true)
    session.io.err(
      `Warning: ${joinNames(staying)} of the same application stays on ${own.board}, because ${flags.to} does not suit its pods or its volume\n`,
    );
}

function joinNames(members: readonly Member[]): string {
  return members.map(nameOf).join(", ");
}

/** Whether `volume` has an order that has not ended, and that moves the claim. */
function isMoving({ metadata, spec, status: { move } }: PersistentVolume, { volume }: PlacedClaim): boolean {
  if (spec.move === undefined) return false;
  if (move === undefined || !isStatusOf(spec.move, move)) return metadata.name === volume.metadata.name;
  return isMoveUnderWay(move) && move.volumes.some(({ name }) => name === volume.metadata.name);
}

async function awaitEndOfMove(session: ObjectSession, { metadata: { name } }: PersistentVolume): Promise<void> {
  const timeoutError = () => new UsageError("the leader has not ended the move yet: see `bramble status`");
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: endMsMax, timeoutError }, async () => {
    const { status } = await retryUntilVoterAnswers(session, () => read(session, persistentVolumeResource, name));
    return !isMoveUnderWay(status.move);
  });
}

function requireMoved(status: MoveStatus | undefined): void {
  if (status?.phase !== "Moved") throw new UsageError(status?.message ?? "the volume was deleted during its move");
}

async function moveGroup(session: ObjectSession, placed: PlacedClaim, flags: MoveFlags, transfer: TransferArchive) {
  const { name, resourceVersion: id = "" } = placed.volume.metadata;
  const { to, force } = flags;
  const archive = flags.archive ? "Always" : "IfNeeded";
  const order: MoveOrder = { id, to, force, archive, paused: false, ...(flags.only === true && { only: true }) };
  if (await orderMove(session, name, order).catch(ignoreForbidden)) return watchMove(session, placed, order);
  const local = new LocalOrders(session, transfer);
  const printer = new ProgressPrinter(session.io);
  const statusOf = () => local.moves.get(name)?.status;
  local.moves.set(name, { order });
  await local.run(
    () => readNamespace(session, placed.claim.metadata.namespace),
    () => {
      const status = statusOf();
      if (status !== undefined) printer.showMove(status);
    },
  );
  return statusOf();
}

/** Returns false if a voter of an earlier release has dropped the order. */
async function orderMove(session: ObjectSession, name: string, order: MoveOrder): Promise<boolean> {
  const written = await retryUntilVoterAnswers(session, () =>
    session.request({
      method: "PATCH",
      path: objectPath(persistentVolumeResource, { name }),
      query: { fieldValidation: "Ignore" },
      contentType: "application/merge-patch+json",
      body: { spec: { move: { only: null, ...order, drain: null, by: null } } },
    }),
  );
  return persistentVolumeResource.schema.parse(written).spec.move?.id === order.id;
}

function watchMove(session: ObjectSession, { claim, volume, board }: PlacedClaim, order: MoveOrder) {
  const printer = new ProgressPrinter(session.io);
  return watchOrder<MoveStatus>(session, {
    noun: "move",
    callOff: `bramble volume move ${claim.metadata.name} -n ${claim.metadata.namespace} --to ${board}`,
    async read() {
      const { spec, status } = await read(session, persistentVolumeResource, volume.metadata.name);
      return {
        isOrdered: spec.move?.id === order.id,
        status: isStatusOf(order, status.move) ? status.move : undefined,
      };
    },
    show: (status) => printer.showMove(status),
    hasEnded: (status) => !isMoveUnderWay(status),
  });
}

async function readNamespace(session: ObjectSession, namespace: string | undefined): Promise<FleetState> {
  const listings = workloadResources.map((resource) => list(session, resource, {}, namespace).catch(ignoreForbidden));
  const workloads = (await Promise.all(listings)).flatMap((each) => each || []);
  return {
    volumes: await list(session, persistentVolumeResource),
    nodes: await list(session, nodeResource),
    claims: await list(session, persistentVolumeClaimResource, {}, namespace),
    pods: await list(session, podResource, {}, namespace),
    classes: (await list(session, storageClassResource).catch(ignoreForbidden)) || [],
    workloads,
  };
}
