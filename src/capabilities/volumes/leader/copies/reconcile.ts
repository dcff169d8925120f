/** Updates each volume's copy plan, deletes pods that have lost their volume, and sets the claim's condition. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { mayTieClaims } from "#api/rules/applications/claim-ties.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, localVolumeFinalizer } from "#api/volume-names.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { endPod } from "#client/end-pod.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { AwayBoards } from "#controllers/away-boards.ts";
import { cacheClaimTies, templateResources } from "#controllers/cached-claim-ties.ts";
import { indexByClaimKey } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import {
  type CopyPlan,
  copyPlanAnnotation,
  findPlanContradiction,
  getCopyPlan,
  hasUnreadablePlan,
  listOtherBoardsInPlan,
} from "../../contract/copy-plan.ts";
import { readCopyReports } from "../../contract/copy-report.ts";
import { copiedCondition, effectiveCopySettings } from "../../contract/copy-settings.ts";
import { createClaimForAsideData } from "../../contract/keep-aside.ts";
import type { StandbyReader } from "../../contract/volume-additions.ts";
import {
  asideOfAnnotation,
  moveToAnnotation,
  moveWithAnnotation,
  promoteToAnnotation,
} from "../../contract/volume-names.ts";
import { copiesFinalizer } from "../claims/names.ts";
import { isPodBeingAdopted } from "./adoption.ts";
import {
  type CopyCondition,
  computeCopiedCondition,
  unreadablePlanCondition,
  unreadableReportCondition,
  unsupported,
} from "./condition.ts";
import { type CopyFacts, isReady, isSourceAvailable } from "./facts.ts";
import { type FleetObjects, gatherCopyFacts, mayWrite } from "./gather-facts.ts";
import { type CopyDecision, planCopies } from "./plan.ts";

const again: Outcome = { kind: "after", delayMs: 0 };

function listTiedClaimKeys(volume: PersistentVolume): readonly string[] {
  const { group, takeover } = getCopyPlan(volume) ?? {};
  const moving = volume.metadata.annotations?.[moveWithAnnotation]?.split(",") ?? [];
  const names = [...(group?.claims ?? []), ...(takeover?.along ?? []), ...moving];
  return names.map((name) => `${volume.spec.claimRef?.namespace}/${name}`);
}

/** Changes whenever a workload may tie other claims. */
function summarizeTies({ metadata }: ApiObject): string {
  return JSON.stringify([metadata.generation, findGroup(metadata)]);
}

export function volumeCopiesController<T extends ApiObject>(
  context: ControllerContext,
  standbyReader: StandbyReader<T>,
): Controller {
  const { client, informers, clock } = context;
  const volumes = informers.for(persistentVolumeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const classes = informers.for(storageClassResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const standbys = informers.for(standbyReader.resource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const claimUsers = pods.cache.indexBy((pod) =>
    indexByClaimKey(pod).length > 0 ? [pod.metadata.namespace ?? ""] : [],
  );
  const ties = cacheClaimTies(informers);
  /** Given a claim's key, finds the volumes that are copied or change their board with it. */
  const bySibling = volumes.cache.indexBy(listTiedClaimKeys);
  /** The volumes with a plan: all of them, and those of each namespace. */
  const planned = volumes.cache.indexBy((volume) =>
    getCopyPlan(volume) === undefined ? [] : ["", volume.spec.claimRef?.namespace ?? ""],
  );
  const recorder = new EventRecorder(context, "volume-copies");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const away = new AwayBoards();
  nodes.onChange(({ type, key, object }) =>
    away.recordBoard(key, type === "deleted" ? undefined : object, clock.monotonicMs()),
  );
  /** When this leader first saw the current stage of each volume's copy plan, by volume name. */
  const rounds = new Map<string, { readonly round: string; readonly sinceMs: number }>();

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const volume = volumes.cache.get(name);
    if (volume === undefined) {
      rounds.delete(name);
      return done;
    }
    const { namespace = "", name: claimName = "", uid } = volume.spec.claimRef ?? {};
    const named = claims.cache.get(`${namespace}/${claimName}`);
    const claim = named?.metadata.uid === uid ? named : undefined;
    if (hasUnreadablePlan(volume))
      return reportUnreadableAnnotation(
        volume,
        claim,
        unreadablePlanCondition(name, findPlanContradiction(volume)),
        signal,
      );
    const wantsCopies =
      claim !== undefined && effectiveCopySettings(volume, claim, Array.from(classes.cache.values())).copies > 0;
    const { labels, annotations = {}, finalizers = [] } = volume.metadata;
    const isAsked = [copyPlanAnnotation, moveToAnnotation, promoteToAnnotation].some((key) => key in annotations);
    // A copy plan alone also counts: a recreated volume may lack its finalizers, but boards still follow its plan.
    const isOwn =
      finalizers.includes(localVolumeFinalizer) ||
      finalizers.includes(copiesFinalizer) ||
      copyPlanAnnotation in annotations;
    if (!isOwn || labels?.[boardLabel] === undefined || !(wantsCopies || isAsked))
      return writeCopiedCondition(claim, wantsCopies ? unsupported : undefined, undefined, signal);

    const users = claim === undefined ? [] : podsByClaim.get(objectKey(claim)).filter(mayWrite);
    const facts = gatherCopyFacts(
      { volume, claim, pods: claimUsers.get(namespace).filter(mayWrite) },
      collectFleetObjects(),
    );
    const decision = planCopies(facts);
    if (decision === undefined) {
      const unreadable = unreadableReportCondition(facts);
      return unreadable === undefined ? done : reportUnreadableAnnotation(volume, claim, unreadable, signal);
    }
    for (const former of decision.asides) {
      const message = `${former.board} has put its data aside, in ${await createClaimForAsideData(client, volume, former, signal)}`;
      recorder.record(claim ?? volume, { type: "Warning", reason: "DataPutAside", message });
    }
    if (await writePlan(volume, facts, decision, signal)) {
      if (decision.news !== undefined) recorder.record(claim ?? volume, decision.news);
      return again;
    }
    await deletePodsOnOtherBoards(users, facts, decision.plan, signal);
    const condition = computeCopiedCondition(facts, decision.plan, { namespace, name: claimName });
    // Show the condition even if copying is off, as long as the remaining copies may be the only data left.
    const isTold = wantsCopies || (decision.plan.wasCopied && !isSourceAvailable(facts, decision.plan));
    return writeCopiedCondition(claim, isTold ? condition : undefined, decision.recheckMs, signal);
  }

  function reportUnreadableAnnotation(
    volume: PersistentVolume,
    claim: PersistentVolumeClaim | undefined,
    condition: CopyCondition,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { reason, message } = condition;
    if (claim === undefined) recorder.record(volume, { type: "Warning", reason, message });
    return writeCopiedCondition(claim, condition, undefined, signal);
  }

  /** Lists the claim's volume and, if the claim preserves old data, the volume that the data came from. */
  function volumesAffectedByClaim({ metadata, spec }: PersistentVolumeClaim): readonly string[] {
    const origin = claims.cache.get(`${metadata.namespace}/${metadata.annotations?.[asideOfAnnotation] ?? ""}`);
    return [spec.volumeName, origin?.spec.volumeName].flatMap((name) => name ?? []);
  }

  function collectFleetObjects(): FleetObjects {
    return {
      nodes: Array.from(nodes.cache.values()).sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1)),
      volumes: Array.from(volumes.cache.values()),
      classes: Array.from(classes.cache.values()),
      ties,
      awayMs: away.awayMs(clock.monotonicMs()),
      claim: (namespace, name) => claims.cache.get(`${namespace}/${name}`),
      standby(pod) {
        const order = standbys.cache.get(objectKey(pod));
        return order && standbyReader.readRoles(pod, order);
      },
      roundMs: trackStageAgeMs,
    };
  }

  function trackStageAgeMs(volume: PersistentVolume): number {
    const plan = getCopyPlan(volume);
    const source = nodes.cache.get(plan?.source ?? "");
    const asked = plan?.standby?.isAsked ? nodes.cache.get(plan.standby.board) : undefined;
    const isMissing = source && readCopyReports(source).get(volume.metadata.name)?.isMissing;
    const round = `${plan?.round} ${isMissing} ${asked && isNodeReady(asked)}`;
    const nowMs = clock.monotonicMs();
    const known = rounds.get(volume.metadata.name);
    if (known !== undefined && known.round === round) return nowMs - known.sinceMs;
    rounds.set(volume.metadata.name, { round, sinceMs: nowMs });
    return 0;
  }

  /** Writes the plan, board label and finalizer to the volume. Returns false if nothing had to change. */
  async function writePlan(
    { metadata }: PersistentVolume,
    facts: CopyFacts,
    { plan, endsRequests = false }: CopyDecision,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { name, uid, resourceVersion, annotations, finalizers = [], deletionTimestamp } = metadata;
    const text = canonicalJson(plan);
    const has = finalizers.includes(copiesFinalizer);
    // No finalizer can be added to an object that is being deleted.
    const needs = listOtherBoardsInPlan(plan).some((board) => facts.boards.has(board)) && (has || !deletionTimestamp);
    if (text === annotations?.[copyPlanAnnotation] && has === needs && !endsRequests) return false;
    const requests = endsRequests
      ? { [moveToAnnotation]: null, [moveWithAnnotation]: null, [promoteToAnnotation]: null }
      : {};
    const patch = {
      metadata: {
        uid,
        resourceVersion,
        labels: { [boardLabel]: plan.source },
        annotations: { [copyPlanAnnotation]: text, ...requests },
        finalizers: [...finalizers.filter((other) => other !== copiesFinalizer), ...(needs ? [copiesFinalizer] : [])],
      },
      ...(plan.source !== facts.board && { spec: { nodeAffinity: nodeAffinityForBoard(plan.source) } }),
    };
    const written = await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
    await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
    return true;
  }

  /** Deletes pods that are not on the volume's board; without a grace period if their board is offline. */
  async function deletePodsOnOtherBoards(users: readonly Pod[], facts: CopyFacts, plan: CopyPlan, signal: AbortSignal) {
    const { source } = plan;
    const message = `its volume is on the board ${source} now`;
    const why = { type: "DisruptionTarget", status: "True", reason: "VolumeMoved", message } as const;
    for (const pod of users) {
      const { nodeName = source } = pod.spec;
      if (nodeName === source || isPodBeingAdopted(facts, plan, pod.metadata.uid)) continue;
      if (!isReady(facts, nodeName)) await endPod(context, pod, why, { gracePeriodSeconds: 0 }, signal);
      else if (pod.metadata.deletionTimestamp === undefined) await endPod(context, pod, why, {}, signal);
    }
  }

  async function writeCopiedCondition(
    claim: PersistentVolumeClaim | undefined,
    condition: CopyCondition | undefined,
    recheckMs: number | undefined,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const known = claim?.status.conditions;
    const isSilent = condition === undefined && findCondition(known, copiedCondition) === undefined;
    if (claim?.status.phase !== "Bound" || isSilent)
      return recheckMs === undefined ? done : { kind: "after", delayMs: recheckMs };
    const conditions =
      condition === undefined
        ? known?.filter(({ type }) => type !== copiedCondition)
        : withCondition(known, { type: copiedCondition, ...condition }, formatTime(clock.now()));
    return claimStatus.write(claim, { ...claim.status, conditions }, recheckMs, signal);
  }

  return defineController(context, {
    name: "volume-copies",
    // One at a time, because the plan of a volume depends on those of the other volumes of its pods.
    concurrency: 1,
    for: persistentVolumeResource,
    watches: [
      watch(claims, ({ object }) => volumesAffectedByClaim(object)),
      watch(claims, ({ key }) => bySibling.get(key).map(objectKey)),
      watch(volumes, ({ object: { spec } }) =>
        bySibling.get(`${spec.claimRef?.namespace}/${spec.claimRef?.name}`).map(objectKey),
      ),
      watch(volumes, ({ object }) =>
        listTiedClaimKeys(object).flatMap((key) => claims.cache.get(key)?.spec.volumeName ?? []),
      ),
      ...templateResources.map((resource) =>
        watch(informers.for(resource), (change) => {
          const isSame = change.type === "updated" && summarizeTies(change.old) === summarizeTies(change.object);
          if (isSame || !oldAndNewObjects(change).some(mayTieClaims)) return [];
          return planned.get(change.object.metadata.namespace ?? "").map(objectKey);
        }),
      ),
      watch(classes, () => Array.from(volumes.cache.values(), objectKey)),
      watch(nodes, () => planned.get("").map(objectKey)),
      watch(pods, ({ object }) =>
        indexByClaimKey(object).flatMap((key) => claims.cache.get(key)?.spec.volumeName ?? []),
      ),
      watch(standbys, () => planned.get("").map(objectKey)),
    ],
    reconcile,
  });
}
