/** A pod that ends before its successor starts. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { findSuccessorWait, type KnownCondition } from "#api/rules/successor-wait.ts";

export interface Replacement {
  readonly old: Pod;
  /** The pod that the controller will create when `old` has ended. */
  readonly next: Pod;
  /** The hash of the template of `next`. */
  readonly version: string;
  /** Given the pods on the board, returns those that it has beside `next`, if further pods change in the same turn. */
  readonly beside?: (pods: readonly Pod[]) => readonly Pod[];
}

/**
 * Whether the pod stays until its successor can start: it works, or its wait has begun, which a crash or a boot must not
 * end. `conditions` are its workload's. `Ready` would not do: it is false for a moment after a board reconnects.
 */
export function waitsForSuccessor(pod: Pod, conditions?: readonly KnownCondition[]): boolean {
  if (!isPodActive(pod)) return false;
  if (isConditionTrue(pod.status.conditions, "ContainersReady")) return true;
  if (pod.metadata.annotations?.[nextVersionAnnotation] !== undefined) return true;
  return pod.spec.nodeName !== undefined && findSuccessorWait(conditions) !== undefined;
}
