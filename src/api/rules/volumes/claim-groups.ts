/**
 * Claims belong together if one pod uses them, or a chain of pods does. Such a *group* must be on one board, and its data
 * makes sense only as of one moment.
 */
import type { Pod } from "../../kinds/pod.ts";
import { claimsOfPod } from "../../pod-claims.ts";

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/**
 * The sorted names of the claims in the group of `claim`, which is one of them. `pods` may be of any namespace, and the
 * caller decides whether finished ones count. A claim of an ephemeral volume ends with its pod, and stays alone.
 */
export function claimGroupOf({ namespace, name }: ClaimName, pods: readonly Pod[]): readonly string[] {
  const uses = pods.filter(({ metadata }) => metadata.namespace === namespace).map(lastingClaimsOf);
  const group = new Set([name]);
  // The loop also visits the names that it adds.
  for (const member of group) {
    for (const other of uses.filter((names) => names.includes(member)).flat()) group.add(other);
  }
  return [...group].sort();
}

/** Splits `claims` into their groups, and keeps their order. A claim that is not among them still connects others. */
export function claimGroups<T>(claims: readonly T[], nameOf: (claim: T) => ClaimName, pods: readonly Pod[]): T[][] {
  const keyOf = (claim: ClaimName) => `${claim.namespace}/${claimGroupOf(claim, pods)[0]}`;
  return [...Map.groupBy(claims, (claim) => keyOf(nameOf(claim))).values()];
}

function lastingClaimsOf(pod: Pod): readonly string[] {
  return claimsOfPod(pod).flatMap(({ name, isEphemeral }) => (isEphemeral ? [] : [name]));
}
