/** Carries out one step of a move. */

import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { MoveOrder, MoveStatus } from "#api/kinds/volume-move.ts";
import { formatTime } from "#api/meta/time.ts";
import { read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { unreachable } from "#lib/assert.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { removeOldDirectory } from "../archive-transfer.ts";
import { assignVolume, isRefusal, retryUntilReady } from "../claim-operations.ts";
import { checkPods, deletePod } from "../claim-pods.ts";
import { writeHold } from "../operations/claim-holds.ts";
import { formatMoveReason } from "../operations/released-holds.ts";
import { moveToAnnotation, moveWithAnnotation } from "../volume-names.ts";
import { annotateVolume } from "../volume-requests.ts";
import { type FleetState, type Member, nameOf } from "./fleet-state.ts";
import { isHeldForMove, type MoveAction, planMove } from "./plan-move.ts";
import type { StepPorts } from "./step-ports.ts";

/** A refusal ends the move. Other errors are thrown, and the step can be repeated. */
export async function stepMove(ports: StepPorts, fleet: FleetState, volume: PersistentVolume): Promise<void> {
  const { orders, stopwatch } = ports;
  const key = `move ${volume.metadata.name}`;
  const unchangedMs = stopwatch.unchangedMs(key, volume.status.move);
  const step = planMove({ fleet, volume, unchangedMs, isStored: orders.isStored });
  if (step === undefined) {
    stopwatch.forget(key);
    if (volume.spec.move !== undefined) await orders.saveMoveOrder(volume, undefined);
    return;
  }
  let { status } = step;
  try {
    for (const action of step.actions) await carryOut(ports, action, status, volume.spec.move);
  } catch (thrown) {
    const isEnding = ["Cancelling", "Moved", "Failed"].includes(status.phase);
    if (isEnding || !isRefusal(thrown)) throw thrown;
    status = { ...status, phase: "Cancelling", message: messageOf(thrown) };
  }
  if (!sameJson(status, volume.status.move)) await orders.saveMoveStatus(volume, status);
}

async function carryOut(
  ports: StepPorts,
  action: MoveAction,
  status: MoveStatus,
  order: MoveOrder | undefined,
): Promise<void> {
  const { session, transfer } = ports;
  const { id, from, to } = status;
  if (action.type === "stopPod") return deletePod(session, action.pod, action.isAway);
  if (action.type === "checkPods") return checkPods(session, action.pods, { force: order?.force === true }, to);
  const { type, members } = action;
  if (type === "sendArchives") return sendArchives(ports, members, status);
  const along = members.length > 1 ? members.map(nameOf).join() : null;
  for (const { volume, claim } of members) {
    switch (type) {
      case "request":
        await annotateVolume(session, volume, { [moveToAnnotation]: to, [moveWithAnnotation]: along });
        break;
      case "withdraw":
        await annotateVolume(session, volume, { [moveToAnnotation]: null, [moveWithAnnotation]: null });
        break;
      case "hold": {
        const by = order?.drain === undefined ? order?.by : `the drain of ${order.drain}`;
        const owner = { id, text: formatMoveReason(to), by, since: formatTime(ports.dateMs()) };
        if (claim !== undefined) await writeHold(session, claim, owner);
        break;
      }
      case "release":
        if (claim !== undefined) await writeHold(session, claim, undefined);
        break;
      case "giveBack":
        await assignVolume(session, volume, from);
        break;
      case "removeOld":
        await removeOldDirectory(session, volume.metadata.name, from, transfer);
        break;
      default:
        unreachable(type);
    }
  }
}

/** Sends the volumes through a voter. No volume changes its board before all archives have arrived. */
async function sendArchives({ session, transfer }: StepPorts, members: readonly Member[], status: MoveStatus) {
  const { from, to } = status;
  const arrived: string[] = [];
  await session.io.interruptible(async (signal) => {
    try {
      for (const { metadata } of members.map(({ volume }) => volume)) {
        await retryUntilReady(session, signal, () => transfer({ volume: metadata.name, from, to }, signal));
        arrived.push(metadata.name);
      }
    } catch (cause) {
      for (const name of arrived) await removeOldDirectory(session, name, to, transfer);
      signal.throwIfAborted();
      throw new UsageError(messageOf(cause), { cause });
    }
  });
  for (const member of members) {
    if (await retryUntilVoterAnswers(session, () => isStillUnused(session, member, status))) continue;
    for (const name of arrived) await removeOldDirectory(session, name, to, transfer);
    throw new UsageError(
      `pods may have changed ${nameOf(member)} during the copy, as another command released it: try again`,
    );
  }
  for (const { volume } of members) await retryUntilVoterAnswers(session, () => assignVolume(session, volume, to));
}

async function isStillUnused(
  session: StepPorts["session"],
  { volume, claim }: Member,
  status: MoveStatus,
): Promise<boolean> {
  if (claim === undefined) {
    const { spec } = await read(session, persistentVolumeResource, volume.metadata.name);
    return sameJson(spec.claimRef, volume.spec.claimRef);
  }
  const { name, namespace } = claim.metadata;
  return isHeldForMove(await read(session, persistentVolumeClaimResource, name, namespace), status);
}
