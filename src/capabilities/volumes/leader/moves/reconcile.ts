/** The controllers that carry out the orders for drains and moves. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isMoveUnderWay } from "#api/kinds/volume-move.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { Interruption } from "#lib/errors.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { callOffMoves } from "../../contract/moves/plan-drain.ts";
import { stepDrain } from "../../contract/moves/step-drain.ts";
import { stepMove } from "../../contract/moves/step-move.ts";
import type { OtherData } from "../../contract/volume-additions.ts";
import { movingCondition } from "../../contract/volume-names.ts";
import { watchFleet } from "./cached-fleet.ts";
import { openLeaderPorts } from "./leader-ports.ts";

/** Timeouts and disruption budgets cause no event, so work under way is checked at this interval. */
const recheck: Outcome = { kind: "after", delayMs: 1_000 };

export function drainsController(
  context: ControllerContext,
  boards: BoardStreams,
  otherData: readonly OtherData[],
): Controller {
  const { informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const volumes = informers.for(persistentVolumeResource);
  const fleet = watchFleet(context);
  const stopwatch = new Stopwatch(() => clock.monotonicMs());
  const draining = nodes.cache.indexBy(({ spec }) => (spec.drain === undefined ? [] : [""]));
  const ordered = volumes.cache.indexBy(({ spec }) => (spec.move?.drain === undefined ? [] : [spec.move.drain]));
  const hasDrain = (node: Node | undefined) => (node?.spec.drain ?? node?.status.drain) !== undefined;

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const node = nodes.cache.get(name);
    if (!hasDrain(node) && ordered.get(name).length === 0) return done;
    if (node?.spec.drain !== undefined && node.spec.drain.id !== node.status.drain?.id)
      await fleet.catchUp({ fieldSelector: `spec.nodeName=${name}` }, signal);
    const ports = openLeaderPorts({ context, boards, stopwatch, signal, calledOff: signal });
    if (node !== undefined) await stepDrain(ports, fleet.read(), node, otherData);
    else for (const { volume } of callOffMoves(fleet.read(), name)) await ports.orders.saveMoveOrder(volume, undefined);
    return node?.spec.drain === undefined ? done : recheck;
  }

  const all = () => draining.get("").map(objectKey);
  return defineController(context, {
    name: "drains",
    concurrency: 4,
    for: nodeResource,
    watches: [
      watch(volumes, ({ object: { spec } }) => [...all(), ...(spec.move?.drain ? [spec.move.drain] : [])]),
      watch(informers.for(podResource), ({ object }) => all().filter((name) => name === object.spec.nodeName)),
    ],
    reconcile,
  });
}

export function movesController(context: ControllerContext, boards: BoardStreams): Controller {
  const { informers, clock } = context;
  const volumes = informers.for(persistentVolumeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const fleet = watchFleet(context);
  const stopwatch = new Stopwatch(() => clock.monotonicMs());
  const recorder = new EventRecorder(context, "volume-moves");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const isBusy = ({ spec, status }: PersistentVolume) => spec.move !== undefined || isMoveUnderWay(status.move);
  const busy = volumes.cache.indexBy((volume) => (isBusy(volume) ? [""] : []));
  const membersOf = ({ status: { move } }: PersistentVolume) =>
    move !== undefined && isMoveUnderWay(move) ? move.volumes.map(({ name }) => name) : [];
  const byMember = volumes.cache.indexBy(membersOf);
  /** A step that sends archives may take hours, and must end when its order does. */
  const steps = new Map<string, AbortController>();
  volumes.onChange((change) => {
    const [before, after] = oldAndNewObjects(change).map(({ spec }) => spec.move?.id);
    if (before !== after) steps.get(change.key)?.abort(new Interruption("the move was called off"));
  });

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const seen = volumes.cache.get(name);
    if (seen?.spec.move !== undefined && seen.spec.move.id !== seen.status.move?.id)
      await fleet.catchUp({ namespace: seen.spec.claimRef?.namespace ?? "default" }, signal);
    const volume = volumes.cache.get(name);
    if (volume === undefined) return done;
    if (isBusy(volume)) await step(volume, signal);
    await showOnClaim(volume, signal);
    return isBusy(volume) ? recheck : done;
  }

  async function step(volume: PersistentVolume, signal: AbortSignal): Promise<void> {
    const { name } = volume.metadata;
    const callingOff = new AbortController();
    steps.set(name, callingOff);
    const calledOff = AbortSignal.any([signal, callingOff.signal]);
    try {
      const ports = openLeaderPorts({ context, boards, stopwatch, signal, calledOff, moved: volume });
      await stepMove(ports, fleet.read(), volume);
    } catch (thrown) {
      if (!(thrown instanceof Interruption)) throw thrown;
    } finally {
      steps.delete(name);
    }
    const before = volume.status.move;
    const after = volumes.cache.get(name)?.status.move;
    if (after?.phase === "Failed" && (before?.id !== after.id || before.phase !== "Failed"))
      recorder.record(claimOf(volume) ?? volume, { type: "Warning", reason: "MoveFailed", message: after.message });
  }

  function claimOf({ spec: { claimRef } }: PersistentVolume) {
    const claim = claims.cache.get(`${claimRef?.namespace}/${claimRef?.name}`);
    return claim?.metadata.uid === claimRef?.uid ? claim : undefined;
  }

  /** The users of a namespace cannot read volumes, so a condition of the claim shows the progress. */
  async function showOnClaim(volume: PersistentVolume, signal: AbortSignal): Promise<void> {
    const claim = claimOf(volume);
    const move = byMember.get(volume.metadata.name)[0]?.status.move;
    const known = claim?.status.conditions;
    if (claim === undefined || (move === undefined && findCondition(known, movingCondition) === undefined)) return;
    const conditions =
      move === undefined
        ? known?.filter(({ type }) => type !== movingCondition)
        : withCondition(
            known,
            { type: movingCondition, status: "True", reason: move.phase, message: move.message },
            formatTime(clock.now()),
          );
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
  }

  const all = () => busy.get("").map(objectKey);
  const inNamespace = (namespace: string | undefined) =>
    busy.get("").flatMap((volume) => (volume.spec.claimRef?.namespace === namespace ? objectKey(volume) : []));
  return defineController(context, {
    name: "volume-moves",
    // Moves that send archives each take a place, and must leave some for the others.
    concurrency: 32,
    for: persistentVolumeResource,
    watches: [
      watch(volumes, (change) => [...all(), ...oldAndNewObjects(change).flatMap(membersOf)]),
      watch(informers.for(nodeResource), all),
      watch(claims, ({ object }) => inNamespace(object.metadata.namespace)),
      watch(informers.for(podResource), ({ object }) => inNamespace(object.metadata.namespace)),
    ],
    reconcile,
  });
}
