/**
 * Claims form a *group* if one pod uses them, or a chain of pods does. A group must be on one board, and its data is
 * consistent only if all of it is from the same moment.
 */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { copyPlanOf } from "./copy-plan.ts";

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/**
 * The sorted names of the claims in the group of `claim`, which is one of them. `pods` may be of any namespace, and the
 * caller decides whether finished ones count. A claim of an ephemeral volume ends with its pod, and stays alone.
 */
export function claimGroupOf({ namespace, name }: ClaimName, pods: readonly Pod[]): readonly string[] {
  const uses = pods.filter(({ metadata }) => metadata.namespace === namespace).map(nonEphemeralClaimNames);
  const group = new Set([name]);
  // The loop also visits the names that it adds.
  for (const member of group) {
    for (const other of uses.filter((names) => names.includes(member)).flat()) group.add(other);
  }
  return [...group].sort();
}

/** Splits `claims` into their groups, and keeps their order. A claim that is not among them still connects others. */
export function splitIntoClaimGroups<T>(
  claims: readonly T[],
  nameOf: (claim: T) => ClaimName,
  pods: readonly Pod[],
): T[][] {
  const keyOf = (claim: ClaimName) => `${claim.namespace}/${claimGroupOf(claim, pods)[0]}`;
  return [...Map.groupBy(claims, (claim) => keyOf(nameOf(claim))).values()];
}

/**
 * The other claims of the group. Claims without pods stay in the group that their plans name: the pods may be
 * restarting, or belong to a CronJob. `volumeOf` takes the name of a claim in the same namespace.
 */
export function findSiblingClaimNames(
  claim: ClaimName,
  pods: readonly Pod[],
  volumeOf: (claim: string) => PersistentVolume | undefined,
): readonly string[] {
  const used = new Set(
    pods.filter(({ metadata }) => metadata.namespace === claim.namespace).flatMap(nonEphemeralClaimNames),
  );
  if (used.has(claim.name)) return claimGroupOf(claim, pods).filter((name) => name !== claim.name);
  const planOf = (name: string) => {
    const volume = volumeOf(name);
    return volume && copyPlanOf(volume);
  };
  const agrees = (name: string) => planOf(name) === undefined || planOf(name)?.group?.claims.includes(claim.name);
  return planOf(claim.name)?.group?.claims.filter((name) => !used.has(name) && agrees(name)) ?? [];
}

function nonEphemeralClaimNames(pod: Pod): readonly string[] {
  return claimsOfPod(pod).flatMap(({ name, isEphemeral }) => (isEphemeral ? [] : [name]));
}
