/** Binds pods to boards. Decisions are made one at a time, and many bindings are written at the same time. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { withPodCondition } from "#api/kinds/pod-conditions.ts";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { podDisruptionBudgetResource } from "#api/kinds/policy/pod-disruption-budget.ts";
import { isGated } from "#api/kinds/scheduling-gates.ts";
import { type StorageClass, storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { storageBytes } from "#api/rules/volumes/matching-volume.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { endPod } from "#client/end-pod.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { isConflict, isNotFound } from "#client/refusal.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { AssumedPods } from "./assumed-pods.ts";
import type { Candidate, NewVolume, Placement } from "./candidate.ts";
import { type ClaimLookup, resolvePodClaims } from "./claims.ts";
import { hostPathVolumeFilters } from "./filters/host-path-volumes.ts";
import { HeldRooms, heldMsMax, heldRoomsKey } from "./held-rooms.ts";
import { Nominations } from "./nominations.ts";
import {
  changesSpreadCounts,
  freesSpace,
  hasNewLabels,
  hasRequiredAntiAffinity,
  hasRulesAboutPods,
  needsOtherPods,
} from "./other-pods.ts";
import { planPlacement } from "./plan.ts";
import { planPreemption, priorityOf } from "./preemption.ts";
import type { SchedulerExtension } from "./scheduler-plugin.ts";
import { pinnedBoard } from "./succession.ts";

/** A passing wait is not reported for so long, because rollouts take an unschedulable pod for a broken one. */
const passingWaitMs = 30_000;

const schedulerName = "default-scheduler";
/** The maximum number of concurrent bindings: enough for the Raft log to batch many into one disk write. */
const bindingsMax = 32;
/** A new leader does not know the rooms of pods that are gone, so successors get this much time before waiting pods. */
const successorsFirstMs = 10_000;
const defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class";

const byBoard = (pod: Pod): readonly string[] =>
  pod.spec.nodeName === undefined || isPodFinished(pod) ? [] : [pod.spec.nodeName];

type Waiting = "for anything" | "for pods";

const pendingIndexKeys = (pod: Pod): readonly Waiting[] => {
  if (!isPending(pod)) return [];
  return needsOtherPods(pod) ? ["for anything", "for pods"] : ["for anything"];
};

const antiAffinityIndexKeys = (pod: Pod): readonly string[] =>
  hasRequiredAntiAffinity(pod) && byBoard(pod).length > 0 ? ["anti-affinity"] : [];

export interface Scheduler extends Controller {
  /**
   * Creates a pod whose affinity names its board. If the pod fits there, it is bound in the same write. Otherwise it is
   * created unbound, and scheduled like any other. Throws `ApiError`.
   */
  readonly createBound: (pod: Pod, signal: AbortSignal) => Promise<Pod>;
}

/** The scheduler as a controller. It runs beside the others, on the same informers. */
export function schedulerController(
  context: ControllerContext,
  extensions: readonly SchedulerExtension[] = [],
): Scheduler {
  const plugins = extensions.flatMap(({ scheduling }) => scheduling ?? []);
  for (const plugin of plugins) plugin.setOtherPlugins?.(plugins.filter((other) => other !== plugin));
  const { client, informers, clock } = context;
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const classes = informers.for(storageClassResource);
  const namespaces = informers.for(namespaceResource);
  const budgets = informers.for(podDisruptionBudgetResource);
  const podsByBoard = pods.cache.indexBy(byBoard);
  const pendingPods = pods.cache.indexBy(pendingIndexKeys);
  const podsByClaim = pods.cache.indexBy(indexByClaim);
  const volumesByBoard = volumes.cache.indexBy(dataDiskIndexKeys);
  const volumesByClaimUid = volumes.cache.indexBy(({ spec }) => (spec.claimRef?.uid ? [spec.claimRef.uid] : []));
  const antiAffinityPods = pods.cache.indexBy(antiAffinityIndexKeys);
  const recorder = new EventRecorder(context, schedulerName);
  const assumed = new AssumedPods();
  const nominations = new Nominations();
  const allWaitingPodKeys = () => waitingPods("for anything");
  const rooms = new HeldRooms(context, { assumed, podsByBoard });
  /** When the pods that an earlier leader could not place are tried again, by uid and in monotonic time. */
  const inheritedUntilMs = new Map<string | undefined, number>();

  const lookup: ClaimLookup = {
    claim: (namespace, name) => claims.cache.get(`${namespace}/${name}`),
    volume: (name) => volumes.cache.get(name),
    reservedVolume: ({ metadata }) => volumesByClaimUid.get(metadata.uid ?? "")[0],
    hasBoard: (name) => nodes.cache.get(name) !== undefined,
    storageClass(name) {
      const all = Array.from(classes.cache.values());
      return name === undefined ? all.find(isDefaultClass) : storageClassNamed(name, all);
    },
    users: (namespace, claim) => [
      ...podsByClaim.get(`${namespace}/${claim}`),
      ...assumed.filter((pod) => indexByClaim(pod).includes(`${namespace}/${claim}`)),
    ],
    isFilledOnBoard: (claim) => plugins.some((plugin) => plugin.isFilledOnBoard?.(claim)),
  };

  function unboundClaims(newVolumes: readonly NewVolume[]): Pick<Placement, "unbound"> {
    if (newVolumes.length === 0) return {};
    const freeVolumes = Array.from(volumes.cache.values()).filter(({ status }) => status.phase === "Available");
    const claimedBytes = (node: string) =>
      volumesByBoard.get(node).reduce((sum, { spec }) => sum + storageBytes(spec.capacity), 0);
    return { unbound: { newVolumes, freeVolumes, claimedBytes } };
  }

  const namespaceLabels = (name: string) => namespaces.cache.get(name)?.metadata.labels;

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    if (key === heldRoomsKey) return rooms.sweep(retryWaitingPods);
    const pod = pods.cache.get(key);
    if (pod === undefined || !isPending(pod)) return done;
    const delayMs = (inheritedUntilMs.get(pod.metadata.uid) ?? 0) - clock.monotonicMs();
    if (delayMs > 0 && rooms.boardOf(pod) === undefined) return { kind: "after", delayMs };
    const preparing = plugins.flatMap((plugin) => plugin.prepare?.(pod, signal) ?? []);
    if (preparing.length > 0) await Promise.allSettled(preparing);
    return schedulePod(key, signal);
  }

  async function schedulePod(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    // A pod that has just been bound may still be pending in the cache.
    if (pod === undefined || !isPending(pod) || assumed.has(pod)) return done;
    const [waits] = plugins.flatMap((plugin) => plugin.whyWaits?.(pod) ?? []);
    if (waits !== undefined) return reportWait(pod, waits, signal);
    const claimed = resolvePodClaims(pod, lookup);
    if (claimed.kind === "wait") {
      const ageMs = epochMs(clock.now()) - (parseTime(pod.metadata.creationTimestamp ?? "") ?? 0);
      const isQuiet = claimed.isPassing === true && ageMs < passingWaitMs;
      return isQuiet ? { kind: "after", delayMs: passingWaitMs } : reportWait(pod, claimed.message, signal);
    }
    // No `await` from here to `assumed.add`: otherwise another decision could see the board without this pod.
    const filters = [
      ...plugins.flatMap((plugin) => plugin.filterFor?.(pod) ?? []),
      ...hostPathVolumeFilters(pod, claimed.volumes, lookup),
    ];
    const scores = plugins.flatMap((plugin) => plugin.scoreFor?.(pod) ?? []);
    const placement = {
      pod,
      namespaceLabels,
      filters,
      scores,
      volumes: claimed.volumes,
      ...unboundClaims(claimed.newVolumes),
    };
    const fleet = listCandidateBoards(pod);
    const decision = planPlacement(placement, fleet);
    if (decision.kind === "unschedulable") {
      rooms.noteNoFit(pod);
      const held = explainHeldRoom(placement, fleet);
      const promised = await preempt(placement, fleet, signal);
      const advice = held ?? plugins.flatMap((plugin) => plugin.advice?.(pod, fleet) ?? []);
      return reportUnschedulable(pod, [decision.message, ...advice].join(" "), signal, promised);
    }
    nominations.forget(pod);
    assumed.add(pod, decision.nodeName);
    try {
      await client.bind(podResource, pod, decision.nodeName, signal);
    } catch (error) {
      assumed.delete(pod);
      // The pod was bound by another scheduler, is being deleted, or is gone. The informer will show which.
      if (isConflict(error) || isNotFound(error)) return done;
      throw error;
    }
    recordScheduled(pod, decision.nodeName);
    return done;
  }

  /** Reports a pod that cannot be placed yet. Its reservation goes into the status, where it outlasts this leader. */
  async function reportWait(pod: Pod, message: string, signal: AbortSignal): Promise<Outcome> {
    const leftMs = nominations.untilMs(pod) - clock.monotonicMs();
    if (leftMs <= 0 && nominations.forget(pod)) retryWaitingPods();
    await reportUnschedulable(pod, message, signal, nominations.nodeOf(pod) ?? rooms.boardOf(pod));
    return leftMs > 0 && Number.isFinite(leftMs) ? { kind: "after", delayMs: leftMs } : done;
  }

  function retryWaitingPods(): void {
    for (const key of allWaitingPodKeys()) controller.enqueue(key);
  }

  /** Returns the advice for a pod that would fit if no room were held for a successor. */
  function explainHeldRoom(placement: Placement, fleet: readonly Candidate[]): readonly string[] | undefined {
    if (rooms.isEmpty) return undefined;
    const withoutRooms = fleet.map(({ node, pods }) => ({
      node,
      pods: pods.filter((other) => !rooms.holdsFor(other)),
    }));
    if (planPlacement(placement, withoutRooms).kind !== "bind") return undefined;
    return ["A pod that has ended has left enough room, but that is reserved for its successor."];
  }

  function recordScheduled(pod: Pod, nodeName: string): void {
    const message = `Successfully assigned ${objectKey(pod)} to ${nodeName}`;
    recorder.record(pod, { type: "Normal", reason: "Scheduled", message });
  }

  async function createBound(pod: Pod, signal: AbortSignal): Promise<Pod> {
    let chosen: { readonly pod: Pod; readonly board: string } | undefined;
    const forget = () => chosen && assumed.delete(chosen.pod);
    /** If the cache has not ended the reservation, no such pod exists, and its room is free. */
    const release = () => {
      if (chosen === undefined || !assumed.has(chosen.pod)) return;
      forget();
      retryWaitingPods();
    };
    const chooseBoard = (admitted: Pod) => {
      forget();
      const board = confirmPinnedBoard(admitted, signal);
      chosen = board === undefined ? undefined : { pod: admitted, board };
      if (board !== undefined) assumed.add(admitted, board);
      return board;
    };
    try {
      const created = await client.createBound(podResource, pod, chooseBoard, signal);
      if (chosen === undefined) return created;
      recordScheduled(created, chosen.board);
      // A cache that has to list the pods again never shows one that was deleted meanwhile.
      pods.whenCaughtUp(created.metadata.resourceVersion, signal).then(release, () => {});
      return created;
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Returns the board that a new pod names, if the pod fits there and nothing has to happen first. */
  function confirmPinnedBoard(pod: Pod, signal: AbortSignal): string | undefined {
    if (!isPending(pod) || pinnedBoard(pod) === undefined || claimsOfPod(pod).length > 0) return undefined;
    const preparing = plugins.flatMap((plugin) => plugin.prepare?.(pod, signal) ?? []);
    // This work goes on, and `reconcile` waits for it.
    void Promise.allSettled(preparing);
    if (preparing.length > 0 || plugins.some((plugin) => plugin.whyWaits?.(pod) !== undefined)) return undefined;
    const filters = plugins.flatMap((plugin) => plugin.filterFor?.(pod) ?? []);
    const decision = planPlacement({ pod, namespaceLabels, filters, volumes: [] }, listCandidateBoards(pod));
    return decision.kind === "bind" ? decision.nodeName : undefined;
  }

  /** Preempts less important pods if that frees enough capacity. Returns the board that is reserved for the pod. */
  async function preempt(
    placement: Placement,
    fleet: readonly Candidate[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { pod } = placement;
    const promised = nominations.nodeOf(pod);
    const onPromised = fleet.find(({ node }) => node.metadata.name === promised)?.pods ?? [];
    if (onPromised.some((other) => isTerminating(other) && priorityOf(other) < priorityOf(pod))) return promised;
    nominations.forget(pod);
    const preemption = planPreemption(placement, fleet, Array.from(budgets.cache.values()));
    if (preemption === undefined) return undefined;
    const { nodeName, victims } = preemption;
    nominations.set(pod, nodeName);
    for (const victim of victims.filter((other) => !isTerminating(other))) {
      const why = disruptionCondition(
        "PreemptionByScheduler",
        `${schedulerName}: preempting to accommodate a higher priority pod`,
      );
      await endPod(context, victim, why, {}, signal);
      const message = `Preempted by ${objectKey(pod)} on node ${nodeName}`;
      recorder.record(victim, { type: "Normal", reason: "Preempted", message });
    }
    return nodeName;
  }

  /**
   * The boards to choose from. A daemon pod names its board, so that only this one is examined, unless there are rules
   * about pods on other boards. If the pod does not fit there, all boards are examined and counted in the message.
   */
  function listCandidateBoards(pod: Pod): Candidate[] {
    const pinned = pinnedBoard(pod);
    const only = pinned === undefined ? undefined : nodes.cache.get(pinned);
    if (only !== undefined && !hasRulesAboutPods(pod) && !anyHasAntiAffinity()) {
      const alone = buildCandidate(only, pod);
      if (planPlacement({ pod, volumes: [], namespaceLabels }, [alone]).kind === "bind") return [alone];
    }
    return Array.from(nodes.cache.values(), (node) => buildCandidate(node, pod));
  }

  function anyHasAntiAffinity(): boolean {
    return antiAffinityPods.get("anti-affinity").length > 0 || assumed.some(hasRequiredAntiAffinity);
  }

  function buildCandidate(node: Candidate["node"], pod: Pod): Candidate {
    const { name } = node.metadata;
    const pods = assumed.withAssumedPods(name, podsByBoard.get(name));
    const promised = [...nominations.podsAheadOf(pod, name), ...rooms.podsAheadOf(pod, { node, pods })];
    return { node, pods: promised.length === 0 ? pods : [...pods, ...promised] };
  }

  /** Records in the pod's condition and in an event why the pod waits, if the reason has changed. */
  async function reportUnschedulable(
    pod: Pod,
    message: string,
    signal: AbortSignal,
    promised?: string,
  ): Promise<Outcome> {
    const current = findCondition(pod.status.conditions, "PodScheduled");
    const { nominatedNodeName, ...status } = pod.status;
    const isKnown = current?.status === "False" && current.message === message;
    const isCurrent = current?.observedGeneration === pod.metadata.generation;
    if (isKnown && isCurrent && nominatedNodeName === promised) return done;
    const condition = { type: "PodScheduled", status: "False" as const, reason: "Unschedulable", message };
    const conditions = withPodCondition(pod, condition, formatTime(clock.now()));
    const next = { ...status, conditions, ...(promised !== undefined && { nominatedNodeName: promised }) };
    const written = await client.updateStatus(podResource, { ...pod, status: next }, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
    if (!isKnown) recorder.record(pod, { type: "Warning", reason: "FailedScheduling", message });
    return done;
  }

  /** Pending pods, the most important ones first. */
  const waitingPods = (waiting: Waiting) =>
    pendingPods
      .get(waiting)
      .toSorted((one, other) => priorityOf(other) - priorityOf(one))
      .map(objectKey);
  /** Updates `assumed` and `nominations`, and returns the keys of pods that may fit after the change. */
  const podsToSchedule = (change: Change<Pod>): readonly string[] => {
    const { type, key, object } = change;
    const keys: string[] = [];
    const isBound = object.spec.nodeName !== undefined;
    if (isBound || type === "deleted") {
      assumed.delete(object);
      inheritedUntilMs.delete(object.metadata.uid);
    }
    const promised = object.status.nominatedNodeName;
    if (type !== "deleted" && isPending(object)) {
      // Restore a reservation that an earlier leader made.
      if (type === "added" && promised !== undefined)
        nominations.set(object, promised, clock.monotonicMs() + heldMsMax.successorComing);
      else if (type === "added" && findCondition(object.status.conditions, "PodScheduled")?.reason === "Unschedulable")
        inheritedUntilMs.set(object.metadata.uid, clock.monotonicMs() + successorsFirstMs);
    } else if (nominations.forget(object) && !isBound) keys.push(...waitingPods("for anything"));
    if (isBound) {
      if (freesSpace(change)) keys.push(...waitingPods("for anything"));
      else if (type === "updated" && changesSpreadCounts(change.old, object)) keys.push(...waitingPods("for pods"));
    }
    // A pod that is deleted during its binding no longer ties its claims to a board.
    if (type === "deleted" && !isBound && claimsOfPod(object).length > 0) keys.push(...waitingPods("for anything"));
    if (isPending(object) && needsNewAttempt(change)) keys.push(key);
    return keys;
  };
  const controller: Controller = defineController(context, {
    name: "scheduler",
    concurrency: bindingsMax,
    watches: [
      ...rooms.watches,
      watch(pods, podsToSchedule),
      watch(nodes, allWaitingPodKeys),
      watch(claims, allWaitingPodKeys),
      watch(volumes, allWaitingPodKeys),
      watch(classes, allWaitingPodKeys),
      watch(namespaces, allWaitingPodKeys),
      ...plugins
        .flatMap(({ retriesOn = [] }) => retriesOn)
        .map((kind) => watch(informers.for(kind), allWaitingPodKeys)),
      ...plugins.flatMap(({ watches = [] }) => watches),
    ],
    reconcile,
  });
  return Object.assign(controller, { createBound });
}

/** Whether a change requires scheduling the pod again. Ignores status changes, which the scheduler writes itself. */
function needsNewAttempt(change: Change<Pod>): boolean {
  if (change.type !== "updated") return change.type === "added";
  const { old, object } = change;
  return (
    hasNewLabels(change) ||
    !sameJson(old.spec, object.spec) ||
    !sameJson(old.metadata.annotations, object.metadata.annotations)
  );
}

/** Whether the pod waits for this scheduler. */
export function isPending(pod: Pod): boolean {
  return (
    pod.spec.nodeName === undefined &&
    pod.metadata.deletionTimestamp === undefined &&
    pod.spec.schedulerName === schedulerName &&
    !isGated(pod) &&
    !isPodFinished(pod)
  );
}

function isDefaultClass({ metadata }: StorageClass): boolean {
  return metadata.annotations?.[defaultClassAnnotation] === "true";
}

/** Indexes bound pods by the `<namespace>/<claim>` of each claim that they use. */
function indexByClaim(pod: Pod): readonly string[] {
  if (pod.spec.nodeName === undefined) return [];
  return claimsOfPod(pod).map(({ name }) => `${pod.metadata.namespace ?? ""}/${name}`);
}

/** Indexes volumes by board, if they are on the board's data disk. */
function dataDiskIndexKeys({ metadata, spec }: PersistentVolume): readonly string[] {
  const board = metadata.labels?.[boardLabel];
  // A path with a slash is on another disk.
  return board === undefined || spec.local?.path.includes("/") === true ? [] : [board];
}
