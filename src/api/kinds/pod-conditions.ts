/** Helpers for pod conditions, which record the pod's generation in `observedGeneration`. */
import { withCondition } from "../meta/condition.ts";
import type { ObjectMeta } from "../meta/object-meta.ts";
import type { PodCondition } from "./pod-status.ts";

export function withObservedGeneration(generation: number | undefined, next: PodCondition): PodCondition {
  return generation === undefined ? next : { ...next, observedGeneration: generation };
}

/** Sets the condition `next` like `withCondition`, and records the pod's current generation in it. */
export function withPodCondition(
  { metadata, status }: { readonly metadata: Pick<ObjectMeta, "generation">; readonly status: PodConditions },
  next: PodCondition,
  now: string,
): PodCondition[] {
  return withCondition(status.conditions, withObservedGeneration(metadata.generation, next), now);
}

interface PodConditions {
  readonly conditions?: readonly PodCondition[] | undefined;
}
