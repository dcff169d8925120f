/** The rules for restarting pods after a change of values, for each kind of workload. Pure. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { findPinOfPod, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { hashLabel, templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { rolloutLimits } from "#controllers/deployment/limits.ts";
import { restartAnnotation } from "../../../contract/values/variant.ts";

export type Workload = DaemonSet | Deployment | StatefulSet;

export interface RestartRules {
  readonly kind: Workload["kind"];
  readonly isAsked: boolean;
  /**
   * - `delete`: the workload's controller replaces the pod.
   * - `release`: no pod may be missing. The pod leaves its ReplicaSet, and is deleted once the replacement is available.
   * - `stop`: two pods must not overlap. The pod gets a deadline that has passed, and is replaced when it has ended.
   */
  readonly method: "delete" | "release" | "stop";
  /** The number of pods that should exist, and how many of them are missing. */
  readonly wanted: number;
  readonly missing: number;
  readonly atOnceMax: number;
  readonly minReadySeconds: number;
  /** Whether the workload's own controller is replacing pods, and needs the whole `maxUnavailable`. */
  readonly isUpdating: boolean;
  /** Returns why the workload's state forbids restarting this pod; undefined if the restart is allowed. */
  readonly reasonToKeep: (pod: Pod) => string | undefined;
  /** Whether the pod's board is pinned to it. Such a pod is neither restarted nor counted. */
  readonly isPinned: (pod: Pod) => boolean;
}

type KindRules = Omit<RestartRules, "kind" | "isAsked" | "minReadySeconds" | "isPinned">;

/** A pod of an older template is not restarted: that would bypass partitions, stages and `OnDelete`. */
const olderTemplate = "pods of an older template get the values with the new template";

/** Reads `restartAnnotation`: false if it is absent, undefined if it is neither "true" nor "false". */
export function readRestartAnnotation({ metadata }: Pick<Workload, "metadata">): boolean | undefined {
  const text = metadata.annotations?.[restartAnnotation]?.trim().toLowerCase() ?? "false";
  return text === "true" || text === "false" ? text === "true" : undefined;
}

/** Returns the workload's restart rules. `goneBack` lists boards or pods that rolled back and keep their template. */
export function restartRules(
  workload: Workload,
  pods: readonly Pod[],
  nodes: readonly Node[],
  goneBack: ReadonlySet<string> = new Set(),
): RestartRules {
  const ready = new Set(nodes.filter(isNodeReady).map(({ metadata }) => metadata.name));
  const isReachable = ({ spec }: Pod) => spec.nodeName === undefined || ready.has(spec.nodeName);
  const isPinned = (pod: Pod) => findPinOfPod(readBoardPins(workload), pod) !== undefined;
  const pinned = new Set(pods.filter(isPinned).map(({ spec }) => spec.nodeName));
  const unpinned = nodes.filter(({ metadata }) => !pinned.has(metadata.name));
  const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod) && !isPinned(pod));
  const present = live.filter(isReachable);
  const own =
    workload.kind === "DaemonSet"
      ? daemonSetRules(workload, present, unpinned, goneBack)
      : workload.kind === "Deployment"
        ? deploymentRules(workload, live)
        : statefulSetRules(workload, present, pods.filter((pod) => !isReachable(pod)).length, goneBack);
  const isSeen = (workload.status.observedGeneration ?? 0) >= (workload.metadata.generation ?? 0);
  return {
    ...own,
    kind: workload.kind,
    isPinned,
    isAsked: readRestartAnnotation(workload) === true,
    minReadySeconds: workload.spec.minReadySeconds ?? 0,
    reasonToKeep: isSeen ? own.reasonToKeep : () => "the workload has changed",
  };
}

function daemonSetRules(
  set: DaemonSet,
  present: readonly Pod[],
  nodes: readonly Node[],
  goneBack: ReadonlySet<string>,
): KindRules {
  const { type, rollingUpdate } = set.spec.updateStrategy;
  const hash = templateHash(set);
  const running = nodes.filter((node) => isNodeReady(node) && decidePlacement(set, node) === "run");
  const boards = new Set(running.map(({ metadata }) => metadata.name));
  const isPlaced = ({ spec }: Pod) => spec.nodeName === undefined || boards.has(spec.nodeName);
  const isOlder = ({ metadata, spec }: Pod) =>
    metadata.labels?.[hashLabel] !== hash && !goneBack.has(spec.nodeName ?? "");
  const placed = present.filter(isPlaced);
  const untolerated = "a taint would keep a new pod off its board";
  return {
    method: "delete",
    wanted: boards.size,
    missing: boards.size - placed.length,
    atOnceMax: Math.max(1, resolvePercent(rollingUpdate?.maxUnavailable ?? 1, boards.size, "up") ?? 1),
    isUpdating: type === "RollingUpdate" && placed.some(isOlder),
    reasonToKeep: (pod) =>
      isOlder(pod) ? olderTemplate : present.includes(pod) && !isPlaced(pod) ? untolerated : undefined,
  };
}

function deploymentRules(deployment: Deployment, live: readonly Pod[]): KindRules {
  const { replicas, strategy, paused } = deployment.spec;
  const { maxSurge, minAvailable } = rolloutLimits(deployment);
  const method = strategy.type === "Recreate" ? "stop" : minAvailable < replicas ? "delete" : "release";
  const templates = new Set(live.map(({ metadata }) => metadata.labels?.[templateHashLabel]));
  return {
    method,
    wanted: replicas,
    missing: replicas - live.length,
    atOnceMax: Math.max(1, method === "release" ? maxSurge : replicas - minAvailable),
    isUpdating: templates.size > 1,
    reasonToKeep: () => (paused === true ? "the Deployment is paused: `bramble rollout resume` continues" : undefined),
  };
}

function statefulSetRules(
  set: StatefulSet,
  present: readonly Pod[],
  absent: number,
  goneBack: ReadonlySet<string>,
): KindRules {
  const { replicas, ordinals, updateStrategy } = set.spec;
  const { maxUnavailable = 1, partition = 0 } = updateStrategy.rollingUpdate ?? {};
  const isOlder = ({ metadata: { name, labels } }: Pod) => {
    if (goneBack.has(name)) return false;
    const isBelowPartition = Number(name.slice(name.lastIndexOf("-") + 1)) < (ordinals?.start ?? 0) + partition;
    return labels?.[hashLabel] !== (isBelowPartition ? set.status.currentRevision : set.status.updateRevision);
  };
  return {
    method: "delete",
    wanted: replicas,
    missing: replicas - present.length - absent,
    atOnceMax: Math.max(1, resolvePercent(maxUnavailable, replicas, "down") ?? 1),
    isUpdating: updateStrategy.type === "RollingUpdate" && present.some(isOlder),
    reasonToKeep: (pod) => (isOlder(pod) ? olderTemplate : undefined),
  };
}
