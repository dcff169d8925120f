/** Pods that the fleet or their board ended, told from pods that failed by themselves. */
import { findCondition, isConditionTrue } from "../meta/condition.ts";
import type { Pod } from "./pod.ts";
import type { PodCondition } from "./pod-status.ts";

const disruptionTarget = "DisruptionTarget";

/** The reason of conditions that boards report after they were restarted: Bramble's own. */
export const boardRestarted = "BoardRestarted";

/** The reason of conditions of pods that their board evicted. */
export const endedByBoard = "TerminationByKubelet";

/** The reason why a pod was ended, in Kubernetes' words. */
type DisruptionReason =
  | typeof boardRestarted
  | typeof endedByBoard
  | "DeletionByDeviceController"
  | "DeletionByPodGC"
  | "DeletionByTaintManager"
  | "EvictionByEvictionAPI"
  | "PreemptionByScheduler";

export function disruption(reason: DisruptionReason, message: string): PodCondition {
  return { type: disruptionTarget, status: "True", reason, message };
}

export function isDisrupted({ status }: Pick<Pod, "status">): boolean {
  return isConditionTrue(status.conditions, disruptionTarget);
}

/** A pod's condition: how many of its container restarts were caused by restarts of the board. */
const boardRestarts = "bramble.io/BoardRestarts";

/** Tells how many of the pod's container restarts a restart of the board made necessary; undefined for none. */
export function boardRestartsCondition(count: number): PodCondition | undefined {
  if (count === 0) return undefined;
  const message = `${count} container restarts were caused by restarts of the board`;
  return { type: boardRestarts, status: "True", reason: boardRestarted, message };
}

/** The count that `boardRestartsCondition` tells. */
export function boardRestartsOf({ status }: Pick<Pod, "status">): number {
  const text = findCondition(status.conditions, boardRestarts)?.message ?? "";
  return Number(/^\d{1,9}/.exec(text)?.[0] ?? 0);
}
