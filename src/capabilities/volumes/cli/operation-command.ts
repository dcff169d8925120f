/** `bramble volume operation`: watches the leader's move or other operation on a claim, lets it go on, or undoes it. */

import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { find } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { describeHold, formatReleaseCommand, readHold } from "../contract/claim-holds.ts";
import { GivenOperation, requireSuccess } from "../contract/run-operation.ts";
import { watchOrder } from "../contract/watch-order.ts";
import { readClaim } from "./copy-volume.ts";
import { callOffMove, findMove, watchMove } from "./move-claims.ts";

export interface OperationFlags {
  readonly continue: boolean;
  readonly undo: boolean;
}

export async function followClaimOperation(session: ObjectSession, name: string, flags: OperationFlags): Promise<void> {
  const { io } = session;
  if (flags.continue && flags.undo) throw new UsageError("--continue and --undo contradict each other: choose one");
  const claim = await readClaim(session, name);
  const { namespace } = claim.metadata;
  const owner = readHold(claim)?.owner;
  const first = await find(session, persistentVolumeClaimResource, owner?.claims?.[0] ?? name, namespace);
  const order = first?.spec.operation;
  if (first === undefined || order === undefined || (owner?.claims !== undefined && owner.id !== order.id)) {
    if (owner?.problem !== undefined)
      throw new UsageError(
        `the halted operation on ${name} has lost its order: restore ${owner.claims?.join(", ")} again, or release each with \`${formatReleaseCommand(name, namespace)}\``,
      );
    const move = await findMove(session, claim);
    if (move !== undefined) return flags.undo ? callOffMove(session, move) : watchMove(session, move);
    const last = claim.status.operation?.message;
    const state =
      describeHold(claim) ?? `${name} is not held${last === undefined ? "" : `. Its last operation: ${last}`}`;
    if (flags.continue || flags.undo) throw new UsageError(`the leader runs no operation on this claim. ${state}`);
    return io.out(`${state}\n`);
  }
  const operation = new GivenOperation(session, first.metadata, order.id);
  if (flags.continue || flags.undo) await operation.change({ attempt: order.attempt + 1, undo: flags.undo });
  else
    io.err(
      `${order.by} began this at ${order.since}: ${first.status.operation?.message ?? "waiting for the leader"}\n`,
    );
  const status = await watchOrder(session, operation);
  const isUndone = flags.undo && status.phase === "Failed";
  if (flags.undo && status.phase === "Succeeded") throw new UsageError(`too late to undo: ${status.message}`);
  io.out(`${(isUndone ? status : requireSuccess(status)).message}\n`);
}
