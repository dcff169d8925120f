/** The deletion cost of a pod: a ReplicaSet with too many pods deletes the cheapest first. */
import type { ApiObject } from "../meta/object-meta.ts";
import { type Cause, invalid } from "../validation/cause.ts";

const annotation = "controller.kubernetes.io/pod-deletion-cost";
const integer = /^(?:0|-?[1-9]\d{0,9})$/;

/** Returns the pod's deletion cost, or 0 if the annotation is missing or invalid. */
export function deletionCostOf({ metadata }: Pick<ApiObject, "metadata">): number {
  return parseCost(metadata.annotations?.[annotation] ?? "0") ?? 0;
}

/** Validates the annotation. Call it only for new values, because stored pods may have invalid ones. */
export function validateDeletionCost({ metadata }: Pick<ApiObject, "metadata">): Cause[] {
  const text = metadata.annotations?.[annotation] ?? "0";
  return parseCost(text) === undefined
    ? [invalid(`metadata.annotations[${annotation}]`, text, "must be a 32bit integer")]
    : [];
}

function parseCost(text: string): number | undefined {
  const cost = integer.test(text) ? Number(text) : Number.NaN;
  return cost === (cost | 0) ? cost : undefined;
}
