/** Gives each claim of a restored fleet its newest data, and then lets its pods start (`contract/data-search.ts`). */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { buildHoldPatch } from "#capabilities/volumes/contract/claim-holds.ts";
import { copyPlanAnnotation, copyPlanOrder, createInitialPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { type DataInstance, quoteCommandToUse } from "#capabilities/volumes/contract/data-instances.ts";
import { buildLocalVolume, provisionedVolumeName } from "#capabilities/volumes/contract/local-volume.ts";
import { findSearchOrder } from "#capabilities/volumes/contract/search-order.ts";
import {
  beginWithAnnotation,
  createdAnnotation,
  dataSearchCondition,
} from "#capabilities/volumes/contract/volume-names.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { unreachable } from "#lib/assert.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import {
  buildSearchCondition,
  findSearchCondition,
  noNewerDataMessage,
  type SearchReason,
} from "../../contract/data-search.ts";
import { describeInstance } from "../../contract/newer-data.ts";
import { planSearch, type SearchStep } from "./plan.ts";

/** The time in which boards that are switched on find a restored fleet. */
const returnMs = 60_000;
const recheck: Outcome = { kind: "after", delayMs: 2_000 };
const again: Outcome = { kind: "after", delayMs: 0 };

export function dataSearchController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const classes = informers.for(storageClassResource);
  const nodes = informers.for(nodeResource);
  const searched = claims.cache.indexBy((claim) => (findSearchCondition(claim) === undefined ? [] : [""]));
  const recorder = new EventRecorder(context, "backup-controller");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const stopwatch = new Stopwatch(() => clock.monotonicMs());
  /** When boards have had the time to connect, by the monotonic clock. */
  const connectedMs = clock.monotonicMs() + returnMs;
  const readySinceMs = new Map<string, number>();
  const answered = new Set<string>();
  nodes.onChange((change) => {
    const wasReady = change.type === "updated" && isNodeReady(change.old);
    if (wasReady || !isNodeReady(change.object)) return;
    readySinceMs.set(change.key, clock.monotonicMs());
    answered.delete(change.key);
  });

  /** Lists the connected boards that owe their answer. One answer is enough, because the order's ID follows the claims. */
  function listSilentBoards(): readonly string[] {
    const order = findSearchOrder(searched.get(""));
    const asked = nodes.cache.list().filter(isNodeReady);
    if (order === undefined) answered.clear();
    else for (const node of asked) if (volumeReportOf(node)?.search === order) answered.add(node.metadata.name);
    return asked.map(({ metadata }) => metadata.name).filter((board) => !answered.has(board));
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const claim = claims.cache.get(key);
    if (claim === undefined || findSearchCondition(claim) === undefined) return done;
    const volume =
      claim.spec.volumeName === undefined
        ? volumes.cache.get(provisionedVolumeName(claim))
        : volumeOfClaim(claim, (name) => volumes.cache.get(name));
    const nowMs = clock.monotonicMs();
    const own = ownBoardOf(claim);
    const silent = listSilentBoards().filter((board) => board === (own ?? board));
    const haveBoardsReported = nowMs >= connectedMs && silent.length === 0;
    const lateBoards = silent.filter((board) => nowMs - (readySinceMs.get(board) ?? 0) >= returnMs).sort();
    const unchangedMs = stopwatch.unchangedMs(key, { volume: volume?.metadata.uid, phase: claim.status.phase });
    const step = planSearch({
      claim,
      volume,
      nodes: Array.from(nodes.cache.values()),
      haveBoardsReported,
      lateBoards,
      unchangedMs,
    });
    return applyStep(claim, volume, step, signal);
  }

  async function applyStep(
    claim: PersistentVolumeClaim,
    volume: PersistentVolume | undefined,
    next: SearchStep,
    signal: AbortSignal,
  ): Promise<Outcome> {
    switch (next.step) {
      case "wait":
        return recheck;
      case "setCondition":
        return setCondition(claim, next, signal);
      case "adopt":
        return adopt(claim, volume, next.instance, signal);
      case "assign":
        if (volume !== undefined) await assign(volume, next.board, {}, signal);
        return setCondition(claim, { reason: "NoNewerData", message: noNewerDataMessage }, signal);
      case "release": {
        await client.mergePatch(
          persistentVolumeClaimResource,
          claim.metadata,
          buildHoldPatch(claim, undefined),
          signal,
        );
        if (next.warning !== undefined)
          recorder.record(claim, { type: "Warning", reason: "NotRestored", message: next.warning });
        return done;
      }
      case "removeCondition": {
        stopwatch.forget(objectKey(claim));
        const conditions = claim.status.conditions?.filter(({ type }) => type !== dataSearchCondition);
        return claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
      }
      default:
        return unreachable(next);
    }
  }

  function setCondition(
    claim: PersistentVolumeClaim,
    next: { readonly reason: SearchReason; readonly message: string },
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { reason, message } = next;
    if (reason !== "NoNewerData" && findSearchCondition(claim)?.message !== message)
      recorder.record(claim, { type: "Warning", reason, message });
    const now = formatTime(clock.now());
    const lastProbeTime = findSearchCondition(claim)?.lastProbeTime ?? now;
    const conditions = withCondition(
      claim.status.conditions,
      { ...buildSearchCondition(reason, message), lastProbeTime },
      now,
    );
    return claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
  }

  async function adopt(
    claim: PersistentVolumeClaim,
    volume: PersistentVolume | undefined,
    instance: DataInstance,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { board = "", id } = instance;
    const order = { [beginWithAnnotation]: id, [createdAnnotation]: "true" };
    const storageClass = storageClassNamed(claim.spec.storageClassName ?? "", Array.from(classes.cache.values()));
    if (volume !== undefined) await assign(volume, board, order, signal);
    else if (storageClass !== undefined) {
      const { metadata, ...rest } = buildLocalVolume(claim, storageClass, board, undefined);
      const ordered = { ...rest, metadata: { ...metadata, annotations: { ...metadata.annotations, ...order } } };
      const written = await client.create(persistentVolumeResource, ordered, signal);
      await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
    } else {
      const use = quoteCommandToUse(instance, {
        namespace: claim.metadata.namespace ?? "",
        name: claim.metadata.name,
      });
      const message = `${describeInstance(instance)} has the claim's newest data, but its StorageClass is missing. To use the data: ${use}`;
      return setCondition(claim, { reason: "NewestUnknown", message }, signal);
    }
    recorder.record(claim, { reason: "NewestDataFound", ...describeAdoption(instance) });
    return again;
  }

  /** Adds a copy plan, under which pods on other boards are deleted, and an absent board puts its data aside. */
  async function assign(
    { metadata }: PersistentVolume,
    board: string,
    order: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<void> {
    const { name, uid, resourceVersion, labels, annotations } = metadata;
    const from = labels?.[boardLabel] ?? board;
    const needsPlan = from !== board && annotations?.[copyPlanAnnotation] === undefined;
    const patch = {
      metadata: {
        uid,
        resourceVersion,
        labels: { [boardLabel]: board },
        annotations: { ...order, ...(needsPlan && copyPlanOrder.entry(createInitialPlan(from))) },
      },
      spec: { nodeAffinity: nodeAffinityForBoard(board) },
    };
    const written = await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
    await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  /** The own claims of lost boards may wait for weeks, and only their own board concerns them. */
  const listSearched = (board: string | undefined) =>
    searched
      .get("")
      .filter((claim) => (ownBoardOf(claim) ?? board) === board)
      .map(objectKey);
  return defineController(context, {
    name: "data-search",
    concurrency: 2,
    watches: [
      watch(claims, ({ key, object }) => (findSearchCondition(object) === undefined ? [] : [key])),
      watch(volumes, ({ object }) => listSearched(object.metadata.labels?.[boardLabel])),
      watch(nodes, ({ key }) => listSearched(key)),
    ],
    reconcile,
  });
}

function describeAdoption(instance: DataInstance): { readonly type: "Normal" | "Warning"; readonly message: string } {
  if (instance.isCopy !== true)
    return {
      type: "Normal",
      message: `${describeInstance(instance)} has the claim's newest data, so the claim goes on with that`,
    };
  return {
    type: "Warning",
    message: `the claim goes on with the copy on ${instance.board}, the newest data on the connected boards. It lacks the changes since its last pass. If the volume's board returns, \`bramble volume strays\` lists its data`,
  };
}
