/** Orders an operation on claims and follows it, for commands and for the dashboard (`docs/design/claim-operations.md`). */

import { ApiError } from "#api/api-error.ts";
import type { OperationOrder, OperationStatus, OrderedClaim } from "#api/kinds/claim-operation.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type RequestSession, read } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { checkPods, listPodsUsingClaims } from "../claim-pods.ts";
import { explainRefusedHold, explainRefusedOrder, patchClaim, retryAfterConflict } from "./claim-holds.ts";
import { type CommandWork, followOperation, UnknownOutcomeError } from "./follow-operation.ts";
import { runInCommand, watchLeader } from "./operation-runners.ts";

export interface WantedOperation {
  readonly namespace: string;
  readonly action: OperationOrder["action"];
  /** In any order, and on any boards. `board` is set only for a volume that changes its board. */
  readonly claims: readonly OrderedClaim[];
  /** Also stops pods that no controller starts again, and pods of offline boards. */
  readonly force: boolean;
  /** For data that no running pod can have mounted. */
  readonly keepsPods?: boolean;
  /** The part that the command does itself, while the pods are stopped. */
  readonly work?: CommandWork;
  /** Moves the directory of a volume that has left a board to its trash, unless the leader does. */
  readonly removeOld?: (volume: string, board: string) => Promise<void>;
}

/** Resolves with the last status once the claims have their data and are released. Throws `UsageError` otherwise. */
export async function runOperation(session: RequestSession, wanted: WantedOperation): Promise<OperationStatus> {
  const { namespace, action, force, keepsPods = false, work, removeOld = async () => {} } = wanted;
  const order: OperationOrder = {
    id: session.io.random.below(2 ** 30).toString(16),
    action,
    claims: wanted.claims.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    force,
    keepsPods,
    attempt: 0,
    undo: false,
    ...(work && { command: { state: "Working", beat: 0 } }),
  };
  const [first, id] = await requirePossible(session, namespace, order);
  return session.io.interruptible(async (signal) => {
    const isStored = await giveOrder(session, first, { ...order, id });
    const runner = isStored
      ? watchLeader(session, first, id)
      : runInCommand({ session, removeOld }, namespace, { ...order, id });
    return requireSuccess(await followOperation(session, runner, signal, work));
  });
}

export function requireSuccess(status: OperationStatus): OperationStatus {
  if (status.phase === "Succeeded") return status;
  throw status.phase === "Halted" ? new UnknownOutcomeError(status.message) : new UsageError(status.message);
}

/** Refuses at once what the leader would refuse, in the words of the command's options. Returns the first claim and the ID. */
async function requirePossible(session: RequestSession, namespace: string, order: OperationOrder) {
  const claims: PersistentVolumeClaim[] = [];
  for (const { name } of order.claims) claims.push(await read(session, persistentVolumeClaimResource, name, namespace));
  const [first] = claims;
  if (first === undefined) throw new UsageError("an operation needs a claim");
  for (const [index, claim] of claims.entries()) {
    const refusal = explainRefusedHold(claim, order);
    if (refusal !== undefined) throw new UsageError(refusal);
    const pods =
      order.keepsPods || claim.spec.volumeName === undefined ? [] : await listPodsUsingClaims(session, claim);
    await checkPods(session, pods, order, order.claims[index]?.board);
  }
  return [first, `${first.metadata.resourceVersion}-${order.id}`] as const;
}

/** Returns false if the order is forbidden, or a voter of an earlier release has dropped it. */
async function giveOrder(session: RequestSession, { metadata }: PersistentVolumeClaim, order: OperationOrder) {
  let mayHaveArrived = false;
  const outcome = await retryAfterConflict(session, async () => {
    const claim = await read(session, persistentVolumeClaimResource, metadata.name, metadata.namespace);
    if (mayHaveArrived && [claim.spec.operation?.id, claim.status.operation?.id].includes(order.id)) return true;
    const refusal = explainRefusedOrder(claim, order);
    // A thrown refusal would be tried again, until the first operation has ended and this one overwrites its result.
    if (refusal !== undefined) return refusal;
    const { resourceVersion } = claim.metadata;
    const body = { metadata: { resourceVersion }, spec: { operation: { command: null, ...order } } };
    const written = await patchClaim(session, claim, body).catch((thrown: unknown) => {
      mayHaveArrived ||= !(thrown instanceof ApiError && thrown.code < 500);
      if (!(thrown instanceof ApiError && thrown.reason === "Forbidden")) throw thrown;
    });
    return written?.spec.operation?.id === order.id;
  });
  if (typeof outcome === "string") throw new UsageError(outcome);
  return outcome;
}
