import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isPodReady } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { findPinOfPod, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { rolloutWaitMessage } from "#api/rules/daemon-set/boards-reached.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { hashLabel, templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { findSuccessorFault } from "#api/rules/successor-wait.ts";
import type { BoardProgress, RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { isFailing } from "./pod-trouble.ts";
import { imagesOf } from "./workload.ts";

export interface FleetBoards {
  readonly nodes: readonly Node[];
  readonly nowMs: number;
  isAway(node: Node): boolean;
}

export interface DaemonSetView extends FleetBoards {
  readonly set: DaemonSet;
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[];
}

/** The boards that should run the pod, sorted by name. */
export type TargetBoards = readonly Omit<BoardProgress, "state">[];

export function daemonSetTelemetry(view: DaemonSetView, targets: TargetBoards = targetBoards(view)): RolloutTelemetry {
  const { set } = view;
  const boards = boardProgress(view, targets);
  const { status, metadata, spec } = set;
  const reachable = boards.filter(({ state }) => state !== "offline");
  const reason = findSuccessorFault(status.conditions)?.summary;
  return {
    uid: metadata.uid ?? "",
    desired: status.desiredNumberScheduled,
    // When a rollout begins, the status still has the figure of the last one.
    updated: Math.min(status.updatedNumberScheduled ?? 0, reachable.filter(({ state }) => state !== "outdated").length),
    ready: status.numberReady,
    available: status.numberAvailable ?? 0,
    complete:
      (status.observedGeneration ?? 0) >= (metadata.generation ?? 0) &&
      withoutBrokenBoards(reachable).every(({ state, step }) => state === "updated" || step === "gone back"),
    ...(reason !== undefined && { reason }),
    images: imagesOf(spec.template.spec),
    boards,
    created: metadata.creationTimestamp ?? formatTime(0),
  };
}

/** Whether a person has stopped the DaemonSet. */
export function isStoppedSet(set: DaemonSet): boolean {
  return hasStopOrder(set) || set.spec.template.spec.nodeSelector?.[stoppedLabel] !== undefined;
}

/** Leaves out the boards that did not work before the update either, unless there are no others. */
export function withoutBrokenBoards(boards: readonly BoardProgress[]): readonly BoardProgress[] {
  const others = boards.filter(({ leftBehind }) => leftBehind !== "DidNotWork");
  return others.length === 0 ? boards : others;
}

function targetBoards({ set, nodes }: DaemonSetView): TargetBoards {
  const names = nodes.filter((node) => decidePlacement(set, node) === "run").map(({ metadata }) => metadata.name);
  return names.sort().map((node) => ({ node }));
}

function boardProgress({ set, nodes, pods, isAway }: DaemonSetView, targets: TargetBoards): BoardProgress[] {
  const hash = templateHash(set);
  const byBoard = Map.groupBy(pods, ({ spec }) => spec.nodeName);
  const away = new Set(nodes.filter(isAway).map(({ metadata }) => metadata.name));
  const isAwaited = rolloutWaitMessage(set.status.conditions) !== undefined;
  const pins = readBoardPins(set);
  return targets.map((step) => {
    const own = byBoard.get(step.node) ?? [];
    const [pin] = own.flatMap((pod) => findPinOfPod(pins, pod) ?? []);
    const state = rolloutState(own, pin?.version ?? hash, away.has(step.node), isAwaited);
    return { ...step, state: state === "updated" && step.step === "owed" ? "offline" : state };
  });
}

/** Returns a board's rollout state. A board that went offline mid-update is `failed` while the rollout waits for it. */
function rolloutState(pods: readonly Pod[], hash: string, away: boolean, isAwaited: boolean): BoardProgress["state"] {
  const isEnding = (pod: Pod) => pod.metadata.deletionTimestamp !== undefined || isPodFinished(pod);
  const current = pods.find((pod) => !isEnding(pod) && pod.metadata.labels?.[hashLabel] === hash);
  if (current !== undefined) {
    // Pods on an offline board are never Ready, so check whether their containers were.
    if (isPodReady(current) || (away && isConditionTrue(current.status.conditions, "ContainersReady"))) {
      return "updated";
    }
    if (away) return isAwaited ? "failed" : "offline";
    return isFailing(current) ? "failed" : "updating";
  }
  const isBeingReplaced = pods.some((pod) => pod.metadata.deletionTimestamp !== undefined);
  if (away) return isBeingReplaced && isAwaited ? "failed" : "offline";
  if (pods.length === 0 || isBeingReplaced) return "updating";
  return pods.every(isPodFinished) ? "failed" : "outdated";
}
