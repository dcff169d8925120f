/** The one controller that carries out moves and the other operations on claims (`docs/design/claim-operations.md`). */

import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isMoveUnderWay } from "#api/kinds/volume-move.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { patch } from "#api/typed-requests.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isConflict } from "#client/refusal.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { Interruption, messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { buildHoldPatch, formatReleaseCommand, readHold } from "../../contract/claim-holds.ts";
import { isRefusal } from "../../contract/claim-operations.ts";
import { haltedCondition, movingCondition } from "../../contract/volume-names.ts";
import { watchFleet } from "./cached-fleet.ts";
import { carryOut, type DeedPorts } from "./carry-out.ts";
import { moves, type OrderSort, operations } from "./plan.ts";
import type { OrderStatus, Step } from "./step.ts";
import { Waits } from "./waits.ts";

/** Timeouts cause no event. */
const recheck: Outcome = { kind: "after", delayMs: 1_000 };
const again: Outcome = { kind: "after", delayMs: 0 };

/** Its keys are those of claims, which have a slash, and those of volumes. */
export function claimOperationsController(context: ControllerContext, boards: BoardStreams): Controller {
  const { client, informers, clock } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const fleet = watchFleet(context);
  const recorder = new EventRecorder(context, "claim-operations");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const waits = new Waits(() => clock.monotonicMs());
  const reports = new Stopwatch(() => clock.monotonicMs());
  const movesByClaim = volumes.cache.indexBy(listMovingClaims);
  /** A step that sends archives may take hours, and must end when its order does. */
  const steps = new Map<string, AbortController>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    try {
      if (!key.includes("/")) return await advanceOrder(moves, key, signal);
      const claim = claims.cache.get(key);
      if (claim !== undefined && ((await showOrders(claim, signal)) || (await settleOrphanedHold(claim, signal))))
        return again;
      return await advanceOrder(operations, key, signal);
    } catch (thrown) {
      if (!(isConflict(thrown) || thrown instanceof Interruption)) throw thrown;
      return { kind: "after", delayMs: 100 };
    }
  }

  /** Takes one step of the order that the object with this key has, and saves its status. */
  async function advanceOrder<T extends ApiObject>(sort: OrderSort<T>, key: string, signal: AbortSignal) {
    const { cache } = informers.for(sort.resource);
    const seen = cache.get(key);
    const needed = seen && sort.read(seen);
    if (needed?.needsFreshView) await fleet.catchUp({ namespace: needed.namespace }, signal);
    const object = cache.get(key);
    if (object === undefined) return forget(key);
    const { order, status: before, needsFreshView } = sort.read(object);
    if (needsFreshView && object !== seen) return again;
    const silentMs = reports.unchangedMs(key, [order?.id, order?.command]);
    const step = sort.plan(object, {
      fleet: fleet.read(),
      waitedMs: waits.read(key),
      silentMs,
      now: formatTime(clock.now()),
    });
    const session = fleet.openSession(signal);
    const { metadata } = object;
    if (step === undefined) {
      // Only this version loses its order, because a user may have given a new one.
      const body = { metadata: { resourceVersion: metadata.resourceVersion }, spec: { [sort.field]: null } };
      if (order !== undefined) await patch(session, sort.resource, metadata, body);
      return forget(key);
    }
    waits.note(key, step.waitsFor);
    const showProgress = (note: string) => saveStatus(sort, object, { note }, signal);
    const status = await takeStep(key, step, { session, boards, signal, showProgress });
    const { phase, message } = status;
    if (sameJson(status, before)) return phase === "Halted" ? done : recheck;
    await saveStatus(sort, object, status, signal);
    if (phase === "Failed" || phase === "Halted")
      recorder.record(findClaimOf(key) ?? object, { type: "Warning", reason: sort.title + phase, message });
    return again;
  }

  function forget(key: string): Outcome {
    waits.note(key, undefined);
    reports.forget(key);
    return done;
  }

  /** Returns the next status. A refusal may become a part of it; after other errors, the step is repeated. */
  async function takeStep(key: string, { actions, status }: Step<OrderStatus>, ports: Omit<DeedPorts, "calledOff">) {
    const callingOff = new AbortController();
    const calledOff = AbortSignal.any([ports.signal, callingOff.signal]);
    steps.set(key, callingOff);
    using _running = { [Symbol.dispose]: () => void steps.delete(key) };
    for (const action of actions) {
      try {
        await carryOut({ ...ports, calledOff }, action);
      } catch (thrown) {
        if (action.ifRefused === undefined || !isRefusal(thrown)) throw thrown;
        return action.ifRefused(messageOf(thrown));
      }
    }
    return status;
  }

  async function saveStatus<T extends ApiObject>(
    sort: OrderSort<T>,
    { metadata }: T,
    fields: object,
    signal: AbortSignal,
  ) {
    // In a merge patch, null removes a field. The JSON form has no undefined ones, which a patch in this process would keep.
    const merged = Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, value ?? null]));
    const body = { metadata: { uid: metadata.uid }, status: { [sort.field]: JSON.parse(JSON.stringify(merged)) } };
    const written = await client.mergePatchStatus(sort.resource, metadata, body, signal);
    await informers.for(sort.resource).whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  function findClaimOf(volume: string): PersistentVolumeClaim | undefined {
    const claimRef = volumes.cache.get(volume)?.spec.claimRef;
    const claim = claims.cache.get(`${claimRef?.namespace}/${claimRef?.name}`);
    return claim?.metadata.uid === claimRef?.uid ? claim : undefined;
  }

  /** Shows a move and a halt as conditions, because the users of a namespace cannot read volumes. Returns true if it has written. */
  async function showOrders(claim: PersistentVolumeClaim, signal: AbortSignal): Promise<boolean> {
    const move = movesByClaim.get(objectKey(claim))[0]?.status.move;
    const shown = [
      { type: movingCondition, reason: move?.phase, message: move?.message },
      { type: haltedCondition, reason: "Halted", message: readHold(claim)?.owner?.problem },
    ];
    let { conditions } = claim.status;
    for (const condition of shown)
      conditions =
        condition.message === undefined
          ? conditions?.filter(({ type }) => type !== condition.type)
          : withCondition(conditions, { ...condition, status: "True" }, formatTime(clock.now()));
    if (sameJson(conditions, claim.status.conditions)) return false;
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
    return true;
  }

  /**
   * Releases a hold that has outlasted its operation. If the claim with the order was deleted, nothing tells how far the
   * operation had come, so the hold stays like that of a halted one, until a person decides. Returns true if it has written.
   */
  async function settleOrphanedHold(claim: PersistentVolumeClaim, signal: AbortSignal): Promise<boolean> {
    const { name, namespace } = claim.metadata;
    const hold = readHold(claim);
    const owner = hold?.owner;
    if (hold === undefined || owner?.claims === undefined || owner.problem !== undefined) return false;
    const first = claims.cache.get(`${namespace}/${owner.claims[0]}`);
    if (first?.spec.operation?.id === owner.id) return false;
    const problem = `${owner.claims[0]} was deleted during an operation, so ${owner.claims.join(", ")} may have data of different moments. To start the pods on the data as it is, release each claim, as with \`${formatReleaseCommand(name, namespace)}\``;
    const kept = first?.status.operation === undefined ? { ...hold, owner: { ...owner, problem } } : undefined;
    await patch(fleet.openSession(signal), persistentVolumeClaimResource, claim.metadata, buildHoldPatch(claim, kept));
    return true;
  }

  /** Returns the function that lists the keys of the sort's orders: those of a namespace, or all. */
  function followOrders<T extends ApiObject>(sort: OrderSort<T>, isWatched = (_object: T) => false) {
    const informer = informers.for(sort.resource);
    informer.onChange((change) => {
      const [before, after] = oldAndNewObjects(change).map((object) => sort.read(object).order?.id);
      if (before !== after) steps.get(change.key)?.abort(new Interruption("the order was called off"));
    });
    const index = informer.cache.indexBy((object) => {
      const { isBusy, namespace } = sort.read(object);
      return isBusy || isWatched(object) ? ["", namespace] : [];
    });
    return (namespace: string) => index.get(namespace).map(objectKey);
  }

  const lists = [followOrders(moves), followOrders(operations, ({ spec }) => spec.hold?.claims !== undefined)];
  const listBusy = (namespace = "") => lists.flatMap((list) => list(namespace));
  return defineController(context, {
    name: "claim-operations",
    // Steps that send archives each take a place, and must leave some for the others.
    concurrency: 32,
    watches: [
      watch(claims, (change) => [
        ...(oldAndNewObjects(change).some(isConcerned) ? [change.key] : []),
        ...listBusy(change.object.metadata.namespace),
      ]),
      watch(volumes, (change) => [
        ...(oldAndNewObjects(change).some((volume) => moves.read(volume).isBusy) ? [change.key] : []),
        ...oldAndNewObjects(change).flatMap(listMovingClaims),
        ...listBusy(moves.read(change.object).namespace),
      ]),
      watch(informers.for(podResource), ({ object }) => listBusy(object.metadata.namespace)),
      watch(informers.for(nodeResource), () => listBusy()),
    ],
    reconcile,
  });
}

/** Lists the keys of the claims that the volume's move takes along. */
function listMovingClaims({ status: { move } }: PersistentVolume): readonly string[] {
  if (move === undefined || !isMoveUnderWay(move)) return [];
  return move.volumes.flatMap(({ claim }) => (claim === undefined ? [] : `${move.namespace}/${claim}`));
}

function isConcerned({ spec, status: { conditions } }: PersistentVolumeClaim): boolean {
  const shown = findCondition(conditions, haltedCondition) ?? findCondition(conditions, movingCondition);
  return (spec.operation ?? spec.hold ?? shown) !== undefined;
}
