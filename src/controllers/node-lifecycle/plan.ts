/**
 * Computes the changes of a Node and its pods when a board is lost or returns. An unchanged board gives an empty plan.
 */

import type { Node } from "#api/kinds/node.ts";
import type { NodeCondition } from "#api/kinds/node-status.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withPodCondition } from "#api/kinds/pod-conditions.ts";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import type { Taint } from "#api/kinds/taint.ts";
import { findCondition, isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { isOutdated, outdatedReasons } from "#api/rules/outdated-board.ts";
import {
  boardUnreachable,
  diskPressureTaint,
  memoryPressureTaint,
  networkUnavailable,
  networkUnavailableTaint,
  noPodAddresses,
  notReadyTaint,
  pidPressureTaint,
  unreachableTaint,
} from "#api/rules/scheduling/board-taints.ts";
import { sameJson } from "#lib/same-json.ts";

/** A board's connection state. A `missing` board may be moving to another voter, so its Node is not changed yet. */
export type BoardState = "present" | "missing" | "lost";

export interface NodeLifecyclePlan {
  /** The node's new conditions, if they change. */
  readonly conditions: readonly NodeCondition[] | undefined;
  /** The node's new taints, if they change. */
  readonly taints: readonly Taint[] | undefined;
  /** Pods whose readiness changes because of their board. */
  readonly pods: readonly { readonly pod: Pod; readonly conditions: readonly PodCondition[] }[];
  /** The event to record, if the board's state has changed. */
  readonly event:
    | { readonly type: "Normal" | "Warning"; readonly reason: string; readonly message: string }
    | undefined;
}

/** The reasons in a lost board's `Ready` condition. Each records the status that the board last reported. */
const lostWhileReady = "BoardUnreachable";
const lostWhileNotReady = "BoardUnreachableWhileNotReady";
const neverReported = "NodeStatusNeverUpdated";

/** Options that protect the pods of a disconnected board for a while. */
export interface PodsOfLostBoard {
  /** The pods are not evicted, whatever their tolerations. */
  readonly stayBound?: boolean;
  /** The pods stay Ready, and so remain endpoints of their Services. */
  readonly stayReady?: boolean;
}

interface RestOfFleet {
  /** Whether any board can run pods. If none can, a broken network adds no taint, as pods have nowhere else to go. */
  readonly hasUsableBoard?: boolean;
  /** Says what to do, if the board's release is too old for the fleet. */
  readonly outdated?: string | undefined;
}

/** Whether the board has a working network and takes ordinary pods. */
export function canRunPods({ spec, status }: Node): boolean {
  const isTainted = spec.taints?.some(
    ({ key, effect }) => key !== networkUnavailableTaint && effect !== "PreferNoSchedule",
  );
  const isWell = isConditionTrue(status.conditions, "Ready") && !isConditionTrue(status.conditions, networkUnavailable);
  return isWell && !isTainted && spec.unschedulable !== true;
}

/** Plans the conditions, taints and pod readiness for one board. `now` is an RFC 3339 timestamp. */
export function planNodeLifecycle(
  node: Node,
  pods: readonly Pod[],
  state: BoardState,
  now: string,
  { stayBound = false, stayReady = false, hasUsableBoard = true, outdated }: PodsOfLostBoard & RestOfFleet = {},
): NodeLifecyclePlan {
  const ready =
    state === "present" && outdated !== undefined ? outdatedCondition(node, outdated) : nextReadyCondition(node, state);
  const current = findCondition(node.status.conditions, "Ready");
  if (ready === undefined) return { conditions: undefined, taints: undefined, pods: [], event: undefined };
  const conditions = ready === current ? undefined : withCondition(node.status.conditions, ready, now);
  const lost = ready.status === "Unknown";
  // The conditions of a board that may be reconnecting stay unchanged, and so do those of its pods.
  const taints =
    state === "missing"
      ? node.spec.taints
      : withPressureTaints(node, nextTaints(node, ready.status, lost && stayBound, now), hasUsableBoard, now);
  return {
    conditions,
    taints: sameJson(taints ?? [], node.spec.taints ?? []) ? undefined : taints,
    pods:
      state === "missing" || (lost && stayReady) ? [] : pods.flatMap((pod) => planPodReadiness(pod, lost, now) ?? []),
    event: readinessChangeEvent(node, current?.status, ready.status),
  };
}

/** Computes the Node's `Ready` condition. Undefined while a board that is not lost has not reported yet. */
function nextReadyCondition(node: Node, state: BoardState): NodeCondition | undefined {
  const current = findCondition(node.status.conditions, "Ready");
  if (current === undefined) {
    if (state !== "lost") return undefined;
    const message = "the board has never reported";
    return { type: "Ready", status: "Unknown", reason: neverReported, message };
  }
  if (state === "lost" && (current.status !== "Unknown" || isOutdated(node))) {
    const reason = wasReady(current) ? lostWhileReady : lostWhileNotReady;
    return { ...current, status: "Unknown", reason, message: "the board is not connected to any voter" };
  }
  if (state !== "present" || current.status !== "Unknown") return current;
  // Restore the status here: the board sees no change itself, so it sends no new report.
  const back = { ...current, reason: "BoardReachable", message: "the board is connected again" };
  if (wasReady(current)) return { ...back, status: "True" };
  return current.reason === lostWhileNotReady || isOutdated(node) ? { ...back, status: "False" } : current;
}

function outdatedCondition(node: Node, message: string): NodeCondition {
  const current = findCondition(node.status.conditions, "Ready");
  const reason = current !== undefined && wasReady(current) ? outdatedReasons.ready : outdatedReasons.notReady;
  const next: NodeCondition = { ...current, type: "Ready", status: "Unknown", reason, message };
  return current !== undefined && sameJson(next, current) ? current : next;
}

/** Whether the board was Ready by its last report. */
function wasReady({ status, reason }: NodeCondition): boolean {
  return status === "True" || reason === lostWhileReady || reason === outdatedReasons.ready;
}

function nextTaints(node: Node, ready: NodeCondition["status"], isHeld: boolean, now: string): Taint[] {
  const wanted = ready === "True" ? undefined : ready === "False" ? notReadyTaint : unreachableTaint;
  const effects = isHeld ? (["NoSchedule"] as const) : (["NoSchedule", "NoExecute"] as const);
  const kept = (node.spec.taints ?? []).filter(({ key, effect }) => {
    if (key !== notReadyTaint && key !== unreachableTaint) return true;
    return key === wanted && effects.some((each) => each === effect);
  });
  if (wanted === undefined) return kept;
  const missing = effects.filter((effect) => !kept.some((taint) => taint.key === wanted && taint.effect === effect));
  return [...kept, ...missing.map((effect): Taint => ({ key: wanted, effect, timeAdded: now }))];
}

const shortages = [
  { condition: "DiskPressure", taint: diskPressureTaint },
  { condition: "MemoryPressure", taint: memoryPressureTaint },
  { condition: "PIDPressure", taint: pidPressureTaint },
  { condition: networkUnavailable, taint: networkUnavailableTaint },
];

/** Adds or removes the taints for disk, memory and PID pressure, and for an unavailable network. */
function withPressureTaints({ status }: Node, taints: Taint[], hasUsableBoard: boolean, now: string): Taint[] {
  const isExcused = !hasUsableBoard && findCondition(status.conditions, networkUnavailable)?.reason !== noPodAddresses;
  const present = shortages.filter(
    ({ condition }) =>
      isConditionTrue(status.conditions, condition) && !(condition === networkUnavailable && isExcused),
  );
  const isOver = (key: string) =>
    shortages.some(({ taint }) => taint === key) && !present.some(({ taint }) => taint === key);
  const missing = present.filter(({ taint }) => !taints.some(({ key }) => key === taint));
  return [
    ...taints.filter(({ key }) => !isOver(key)),
    ...missing.map(({ taint }): Taint => ({ key: taint, effect: "NoSchedule", timeAdded: now })),
  ];
}

/**
 * The pods of a lost board become unready. When the board returns, their readiness is restored from `ContainersReady`.
 */
function planPodReadiness(pod: Pod, lost: boolean, now: string): NodeLifecyclePlan["pods"][number] | undefined {
  const ready = findCondition(pod.status.conditions, "Ready");
  if (ready === undefined) return undefined;
  if (lost && ready.status === "True") {
    const next = {
      ...ready,
      status: "False" as const,
      reason: boardUnreachable,
      message: "the pod's board is unreachable",
    };
    return { pod, conditions: withPodCondition(pod, next, now) };
  }
  const containersReady = findCondition(pod.status.conditions, "ContainersReady")?.status === "True";
  if (!lost && ready.status === "False" && ready.reason === boardUnreachable && containersReady) {
    const next: PodCondition = { type: "Ready", status: "True" };
    return { pod, conditions: withPodCondition(pod, next, now) };
  }
  return undefined;
}

function readinessChangeEvent(node: Node, before: string | undefined, after: string): NodeLifecyclePlan["event"] {
  if (before === undefined || before === after) return undefined;
  const name = node.metadata.name;
  return after === "Unknown"
    ? { type: "Warning", reason: "NodeNotReady", message: `Node ${name} status is now: NodeNotReady` }
    : { type: "Normal", reason: "NodeReady", message: `Node ${name} status is now: NodeReady` };
}
