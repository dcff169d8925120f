/**
 * Chooses the pods of a workload to restart because their values have changed. Pure. All state is in two annotations of
 * the pods, so a new leader continues where the last one stopped.
 */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { restartingAnnotation } from "#api/rules/changed-values.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { availableInMs } from "#controllers/pod-availability.ts";
import { formatNameList } from "../../../contract/values/variant-faults.ts";
import type { RestartRules } from "./restart-rules.ts";

/** The digest of the values with which the pod started. */
export const digestAnnotation = "bramble.io/values-digest";
/** The value of the digest annotation on a pod that could not be scheduled. */
const noBoard = "none";

export interface PodValues {
  readonly digest: string;
  /** Why a pod should not be restarted with these values. */
  readonly fault?: string | undefined;
}

export interface ValuesSnapshot {
  readonly rules: RestartRules;
  /** The pods of the workload, in the order in which they are restarted. */
  readonly pods: readonly Pod[];
  /** Pods of a Deployment that have left their ReplicaSet, and serve until others are available. */
  readonly released: readonly Pod[];
  /** Returns the digest of the ConfigMap and Secret values that a scheduled pod would get now. */
  readonly valuesOf: (pod: Pod) => PodValues;
  /** Returns the digest to record for a bound pod that has none. */
  readonly digestAtStart: (pod: Pod) => string;
  readonly isAway: (board: string) => boolean;
  /** Pods that must not be restarted now, by uid, each with the reason. They do not block other pods. */
  readonly delayed: ReadonlyMap<string, string>;
  readonly nowMs: number;
}

export interface PodMarks {
  readonly pod: Pod;
  readonly digest: string | undefined;
  readonly isRestarting: boolean;
}

export interface ValuesPlan {
  /** The pods to annotate, with their new annotations. */
  readonly mark: readonly PodMarks[];
  /** Pods to mark as restarting, and to replace as `RestartRules.method` specifies. */
  readonly restart: readonly Pod[];
  /** Pods to delete, because they are left over from an earlier restart. */
  readonly remove: readonly Pod[];
  /** Why pods with old values are waiting, with the remedy; undefined if there are none, or if restarts proceed. */
  readonly waitsFor: string | undefined;
  /** Why some pods are not restarted with their new values. */
  readonly fault: string | undefined;
  readonly recheckMs: number | undefined;
}

export const recordedValuesDigest = ({ metadata }: Pod) => metadata.annotations?.[digestAnnotation];
export const isRestarting = ({ metadata }: Pod) => metadata.annotations?.[restartingAnnotation] !== undefined;
const isLive = (pod: Pod) => !isTerminating(pod) && !isPodFinished(pod);
/** Whether a restart is stopping the pod. Only that sets `activeDeadlineSeconds`: workload templates cannot. */
const isStopping = ({ spec }: Pod) => spec.activeDeadlineSeconds !== undefined;
const hasDigest = (pod: Pod) => pod.spec.nodeName !== undefined && (recordedValuesDigest(pod) ?? noBoard) !== noBoard;

export function planValuesRestart(snapshot: ValuesSnapshot): ValuesPlan {
  const { rules, pods, valuesOf, nowMs } = snapshot;
  const live = pods.filter(isLive);
  const waitsMs = live.map((pod) => availableInMs(pod, rules.minReadySeconds, nowMs) || undefined);
  const rest = {
    restart: [],
    remove: planRemovals(snapshot),
    waitsFor: undefined,
    fault: undefined,
    recheckMs: shortestWaitMs(waitsMs),
  };
  if (!rules.isAsked) {
    const marked = live.filter((pod) => recordedValuesDigest(pod) !== undefined || isRestarting(pod));
    return { ...rest, mark: marked.map((pod) => ({ pod, digest: undefined, isRestarting: false })) };
  }
  const unpinned = live.filter((pod) => !rules.isPinned(pod));
  const outdated = unpinned.filter((pod) => hasDigest(pod) && recordedValuesDigest(pod) !== valuesOf(pod).digest);
  const mark = planPodAnnotations(snapshot, live, outdated.length + snapshot.released.length > 0);
  // Write the annotations first: they decide which pods may restart, and the write triggers the next reconcile.
  if (mark.length > 0 || outdated.length === 0) return { ...rest, mark };
  const fault = outdated.map((pod) => valuesOf(pod).fault).find((each) => each !== undefined);
  const sound = outdated.filter((pod) => valuesOf(pod).fault === undefined && !isStopping(pod));
  return { ...rest, mark, fault, ...planRestarts(snapshot, unpinned, sound) };
}

/**
 * Plans the pods' annotations. While other pods still have old values, a new pod is marked as restarted, because its
 * values are untested.
 */
function planPodAnnotations(snapshot: ValuesSnapshot, live: readonly Pod[], isUnderWay: boolean): readonly PodMarks[] {
  return live.flatMap((pod) => {
    const before = recordedValuesDigest(pod);
    const isBound = pod.spec.nodeName !== undefined;
    if (!isBound && findCondition(pod.status.conditions, "PodScheduled")?.status !== "False") return [];
    const digest = hasDigest(pod) ? before : isBound ? snapshot.digestAtStart(pod) : noBoard;
    const restarting = (isRestarting(pod) || (before === undefined && isUnderWay)) && !isAvailable(snapshot, pod);
    return digest === before && restarting === isRestarting(pod) ? [] : [{ pod, digest, isRestarting: restarting }];
  });
}

function planRestarts(
  snapshot: ValuesSnapshot,
  live: readonly Pod[],
  outdated: readonly Pod[],
): Pick<ValuesPlan, "restart" | "waitsFor"> {
  const { rules, delayed } = snapshot;
  const reasonToKeep = (pod: Pod) =>
    delayed.get(pod.metadata.uid ?? "") ??
    rules.reasonToKeep(pod) ??
    (isOnAbsentBoard(snapshot, pod) ? "offline boards get the values when they return" : undefined);
  const due = outdated.filter((pod) => reasonToKeep(pod) === undefined);
  const [first] = outdated;
  if (due.length === 0) return { restart: [], waitsFor: first && reasonToKeep(first) };
  // Check `ContainersReady`, because `Ready` stays false for a moment after a board reconnects.
  const broken = due.filter((pod) => !isConditionTrue(pod.status.conditions, "ContainersReady"));
  const unproved = reasonToDelayRestarts(snapshot, live);
  // A restarted pod that fails may get newer values at once, because they may fix it.
  if (unproved !== undefined) return restartOrWait(broken.filter(isRestarting), unproved);
  if (rules.isUpdating) return restartOrWait(broken, "a new template is being rolled out");
  const unavailable = live.filter((pod) => !isOnAbsentBoard(snapshot, pod) && !isAvailable(snapshot, pod));
  const working = due.filter((pod) => isAvailable(snapshot, pod));
  const budget = Math.max(0, rules.atOnceMax - unavailable.length);
  const why = `${formatPodNames(unavailable)} must become available before more pods restart: repair them, or raise maxUnavailable`;
  return restartOrWait([...broken, ...working.slice(0, budget)], why);
}

function restartOrWait(restart: readonly Pod[], why: string): Pick<ValuesPlan, "restart" | "waitsFor"> {
  return { restart, waitsFor: restart.length > 0 ? undefined : why };
}

/** Returns why further restarts must wait; undefined once the last restarted pods work with the new values. */
function reasonToDelayRestarts(snapshot: ValuesSnapshot, live: readonly Pod[]): string | undefined {
  const { rules, pods, released } = snapshot;
  // A Deployment replaces the pods of a lost board elsewhere.
  const isReplaced = (pod: Pod) => rules.kind === "Deployment" && !isLive(pod) && isOnAbsentBoard(snapshot, pod);
  const restarting = pods.filter((pod) => isRestarting(pod) && !isReplaced(pod) && !rules.isPinned(pod));
  const lost = restarting.filter((pod) => isOnAbsentBoard(snapshot, pod)).flatMap(({ spec }) => spec.nodeName ?? []);
  if (lost.length > 0)
    return `${formatNameList(lost)} went offline during the restart, perhaps because of the new values: bring the board back, or delete its Node`;
  if (restarting.length > 0)
    return `the restarted pod ${formatPodNames(restarting)} is not available: if that continues, read its log and correct the values`;
  const isComing =
    rules.missing > 0 || released.some(isLive) || live.some((pod) => recordedValuesDigest(pod) === undefined);
  return isComing ? "the workload has too few pods: if that continues, read its events" : undefined;
}

function planRemovals(snapshot: ValuesSnapshot): readonly Pod[] {
  const { rules, pods } = snapshot;
  const released = snapshot.released.filter((pod) => !isTerminating(pod));
  const serving = released.filter((pod) => isAvailable(snapshot, pod));
  const available = pods.filter((pod) => isAvailable(snapshot, pod)).length;
  const needed = serving.slice(0, Math.max(0, rules.wanted - available));
  const stopped = pods.filter((pod) => isRestarting(pod) && isPodFinished(pod) && !isTerminating(pod));
  return [...released.filter((pod) => !needed.includes(pod)), ...(rules.kind === "Deployment" ? stopped : [])];
}

function isOnAbsentBoard({ isAway }: ValuesSnapshot, { spec }: Pod): boolean {
  return spec.nodeName !== undefined && isAway(spec.nodeName);
}

function isAvailable(snapshot: ValuesSnapshot, pod: Pod): boolean {
  const isStaying = isLive(pod) && !isStopping(pod) && !isOnAbsentBoard(snapshot, pod);
  return isStaying && availableInMs(pod, snapshot.rules.minReadySeconds, snapshot.nowMs) === 0;
}

function formatPodNames(pods: readonly Pod[]): string {
  return formatNameList(pods.map(({ metadata }) => metadata.name));
}
