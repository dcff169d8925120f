/** Matches a pod's tolerations against a node's taints. */
import type { TaintEffect, Toleration } from "../../kinds/affinity.ts";
import type { Taint } from "../../kinds/taint.ts";

/** Whether the toleration matches the taint. A missing key or effect matches any value. */
export function toleratesTaint(toleration: Toleration, taint: Taint): boolean {
  if (toleration.effect !== undefined && toleration.effect !== taint.effect) return false;
  if (toleration.key !== undefined && toleration.key !== taint.key) return false;
  if (toleration.operator === "Exists") return true;
  return toleration.key !== undefined && (toleration.value ?? "") === (taint.value ?? "");
}

export function untoleratedTaints(
  tolerations: readonly Toleration[] | undefined,
  taints: readonly Taint[] | undefined,
): Taint[] {
  return (taints ?? []).filter((taint) => !(tolerations ?? []).some((toleration) => toleratesTaint(toleration, taint)));
}

/** Whether all taints with one of the given effects are tolerated. */
export function toleratesTaints(
  tolerations: readonly Toleration[] | undefined,
  taints: readonly Taint[] | undefined,
  effects: readonly TaintEffect[],
): boolean {
  return !untoleratedTaints(tolerations, taints).some(({ effect }) => effects.includes(effect));
}
