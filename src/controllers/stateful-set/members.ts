/** The state of each ordinal of a StatefulSet: which pods exist, and which of them block the others. */
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { provenInMs } from "#api/rules/pod-health.ts";
import { rolloutTimeoutMs } from "../boards-reached.ts";
import { availableInMs } from "../pod-availability.ts";
import { ordinalOf } from "./identity.ts";

export interface Member {
  readonly ordinal: number;
  readonly pod: Pod;
  /**
   * Milliseconds until the pod counts as available: 0 if it does, undefined if it is not ready or is being deleted.
   */
  readonly availableInMs: number | undefined;
  /** The same, but a pod that keeps crashing must first run steadily. */
  readonly provenInMs: number | undefined;
  /** Whether the pod's board is not Ready, so that the pod cannot be started or stopped. */
  readonly isAway: boolean;
  /** Whether the StatefulSet still waits for the pod's board, which went offline while the pod was starting or ending. */
  readonly isAwaited: boolean;
  /** How long the board has been not Ready; 0 if it is Ready. */
  readonly awayMs: number;
}

export interface Members {
  readonly byOrdinal: ReadonlyMap<number, Member>;
  /** The ordinals that the set should have, the lowest first. */
  readonly wanted: readonly number[];
  /** The pods whose ordinals are not wanted, the highest first. */
  readonly surplus: readonly Member[];
  /** How long the StatefulSet waits for a board that went offline while its pod was starting or ending. */
  readonly timeoutMs: number;
}

export interface MembersSnapshot {
  readonly set: StatefulSet;
  /** Pods that the set controls. */
  readonly pods: readonly Pod[];
  /** The boards that are not Ready, and for how long. */
  readonly awayMs: ReadonlyMap<string, number>;
  readonly nowMs: number;
}

export function readPodStates({ set, pods, awayMs, nowMs }: MembersSnapshot): Members {
  const timeoutMs = rolloutTimeoutMs(pods.filter((pod) => wentOfflineDuringChange(pod, awayMs)).length);
  const members = pods.flatMap((pod): Member | [] => {
    const ordinal = ordinalOf(set, pod);
    if (ordinal === undefined) return [];
    const boardAwayMs = awayMs.get(pod.spec.nodeName ?? "");
    const waitMs = isTerminating(pod) ? undefined : availableInMs(pod, set.spec.minReadySeconds ?? 0, nowMs);
    return {
      ordinal,
      pod,
      availableInMs: waitMs,
      provenInMs: provenInMs(pod, waitMs, nowMs),
      isAway: boardAwayMs !== undefined,
      isAwaited: wentOfflineDuringChange(pod, awayMs) && (boardAwayMs ?? 0) < timeoutMs,
      awayMs: boardAwayMs ?? 0,
    };
  });
  const start = set.spec.ordinals?.start ?? 0;
  const end = start + set.spec.replicas;
  return {
    byOrdinal: new Map(members.map((member) => [member.ordinal, member])),
    wanted: Array.from({ length: set.spec.replicas }, (_, index) => start + index),
    surplus: members
      .filter(({ ordinal }) => ordinal < start || ordinal >= end)
      .toSorted((one, other) => other.ordinal - one.ordinal),
    timeoutMs,
  };
}

/** Whether other pods must wait for this unavailable pod. False if its board went offline before its update. */
export function blocksOthers({ availableInMs, isAway, isAwaited }: Member): boolean {
  return availableInMs !== 0 && (!isAway || isAwaited);
}

/** Whether the pod's board went away while the pod was being deleted, or before it had run. */
function wentOfflineDuringChange(pod: Pod, awayMs: ReadonlyMap<string, number>): boolean {
  if (!awayMs.has(pod.spec.nodeName ?? "")) return false;
  if (isTerminating(pod)) return !isEvicted(pod);
  return !isPodReady(pod) && !isConditionTrue(pod.status.conditions, "ContainersReady");
}

/** Whether the pod is being deleted because its board was lost, and not because of an update. */
function isEvicted({ status }: Pod): boolean {
  return findCondition(status.conditions, "DisruptionTarget")?.reason === "DeletionByTaintManager";
}
