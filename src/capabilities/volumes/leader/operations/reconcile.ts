/** The controller that carries out the operations on claims (`docs/design/claim-operations.md`). */

import { hasOperationEnded, type OperationOrder, type OperationStatus } from "#api/kinds/claim-operation.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isConflict } from "#client/refusal.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { removeOldDirectory } from "../../contract/archive-transfer.ts";
import { retryUntilReady } from "../../contract/claim-operations.ts";
import { patchClaim, writeHold } from "../../contract/operations/claim-holds.ts";
import { beginStatus } from "../../contract/operations/plan-operation.ts";
import { formatReleaseCommand, readHold } from "../../contract/operations/released-holds.ts";
import { type OperationPorts, stepOperation } from "../../contract/operations/step-operation.ts";
import { haltedCondition } from "../../contract/volume-names.ts";
import { openLeaderPorts } from "../moves/leader-ports.ts";

/** Timeouts cause no event. */
const recheck: Outcome = { kind: "after", delayMs: 2_000 };
const again: Outcome = { kind: "after", delayMs: 0 };

export function claimOperationsController(context: ControllerContext, boards: BoardStreams): Controller {
  const { client, informers, clock } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const recorder = new EventRecorder(context, "claim-operations");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const stopwatches = new Map<string, Stopwatch>();
  const busy = claims.cache.indexBy(({ metadata, spec }) =>
    (spec.operation ?? spec.hold?.claims) === undefined ? [] : ["", metadata.namespace ?? ""],
  );

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const claim = claims.cache.get(key);
    const order = claim?.spec.operation;
    if (order === undefined) stopwatches.delete(key);
    if (claim === undefined) return done;
    try {
      const shown = await showProblem(claim, signal);
      if (shown !== undefined) return shown;
      await settleOrphanedHold(claim, signal);
      return order === undefined ? done : await step(claim, order, signal);
    } catch (thrown) {
      if (!isConflict(thrown)) throw thrown;
      return { kind: "after", delayMs: 100 };
    }
  }

  async function step(claim: PersistentVolumeClaim, order: OperationOrder, signal: AbortSignal): Promise<Outcome> {
    const { namespace = "", resourceVersion } = claim.metadata;
    const ports = openPorts(objectKey(claim), signal);
    const before = claim.status.operation?.id === order.id ? claim.status.operation : undefined;
    if (before !== undefined && hasOperationEnded(before)) {
      await patchClaim(ports.session, claim, { metadata: { resourceVersion }, spec: { operation: null } });
      return done;
    }
    const status =
      before === undefined
        ? beginStatus(order)
        : await stepOperation(ports, { namespace, order, status: before, isStored: true });
    if (sameJson(status, before)) return status.phase === "Halted" ? done : recheck;
    await saveStatus(claim, status, signal);
    const { phase, message } = status;
    if (phase === "Failed" || phase === "Halted")
      recorder.record(claim, { type: "Warning", reason: `Operation${phase}`, message });
    return again;
  }

  async function saveStatus({ metadata }: PersistentVolumeClaim, status: OperationStatus, signal: AbortSignal) {
    // The JSON form has no undefined fields, which a patch in this process would keep.
    const body = { metadata: { uid: metadata.uid }, status: { operation: JSON.parse(JSON.stringify(status)) } };
    const written = await client.mergePatchStatus(persistentVolumeClaimResource, metadata, body, signal);
    await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  function openPorts(key: string, signal: AbortSignal): OperationPorts {
    const stopwatch = stopwatches.get(key) ?? new Stopwatch(() => clock.monotonicMs());
    stopwatches.set(key, stopwatch);
    const { session, transfer } = openLeaderPorts({ context, boards, stopwatch, signal, calledOff: signal });
    return {
      session,
      stopwatch,
      removeOld: (volume, board) => removeOldDirectory(session, volume, board, transfer),
      async copyVolume(source, volume, board) {
        const copy = () => transfer({ volume, source, from: board, to: board }, signal);
        await retryUntilReady(session, signal, copy).catch((cause: unknown) => {
          signal.throwIfAborted();
          throw new UsageError(`the former data in ${source} cannot be copied back: ${messageOf(cause)}`, { cause });
        });
      },
    };
  }

  /**
   * Releases a hold that has outlasted its operation. If the claim with the order was deleted, nothing tells how far the
   * operation had come, so the hold stays like that of a halted one, until a person decides.
   */
  async function settleOrphanedHold(claim: PersistentVolumeClaim, signal: AbortSignal): Promise<void> {
    const { name, namespace } = claim.metadata;
    const owner = readHold(claim)?.owner;
    if (owner?.claims === undefined || owner.problem !== undefined) return;
    const first = claims.cache.get(`${namespace}/${owner.claims[0]}`);
    if (first?.spec.operation?.id === owner.id) return;
    const problem = `${owner.claims[0]} was deleted during an operation, so ${owner.claims.join(", ")} may have data of different moments. To start the pods on the data as it is, release each claim, as with \`${formatReleaseCommand(name, namespace)}\``;
    const kept = first?.status.operation === undefined ? { ...owner, problem } : undefined;
    await writeHold(openPorts(objectKey(claim), signal).session, claim, kept);
  }

  /** Returns undefined if the claim's condition is up to date. */
  async function showProblem(claim: PersistentVolumeClaim, signal: AbortSignal): Promise<Outcome | undefined> {
    const message = readHold(claim)?.owner?.problem;
    const known = claim.status.conditions;
    if (message === findCondition(known, haltedCondition)?.message) return undefined;
    const condition = { type: haltedCondition, status: "True", reason: "Halted", message } as const;
    const conditions =
      message === undefined
        ? known?.filter(({ type }) => type !== haltedCondition)
        : withCondition(known, condition, formatTime(clock.now()));
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
    return again;
  }

  const listBusy = (namespace = "") => busy.get(namespace).map(objectKey);
  const isConcerned = ({ spec, status }: PersistentVolumeClaim) =>
    (spec.operation ?? spec.hold ?? findCondition(status.conditions, haltedCondition)) !== undefined;
  return defineController(context, {
    name: "claim-operations",
    // An undo that copies data takes a place, and must leave some for the others.
    concurrency: 16,
    watches: [
      watch(claims, (change) => [
        ...(oldAndNewObjects(change).some(isConcerned) ? [change.key] : []),
        ...listBusy(change.object.metadata.namespace),
      ]),
      watch(informers.for(podResource), ({ object }) => listBusy(object.metadata.namespace)),
      watch(informers.for(persistentVolumeResource), ({ object }) => listBusy(object.spec.claimRef?.namespace)),
      watch(informers.for(nodeResource), () => listBusy()),
    ],
    reconcile,
  });
}
