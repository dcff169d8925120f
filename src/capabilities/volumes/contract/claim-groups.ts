/**
 * Claims form a *group* if one pod uses them, or a chain of pods does. A group must be on one board, and its data is
 * consistent only if all of it is from the same moment.
 */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { getCopyPlan } from "./copy-plan.ts";

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/**
 * Returns the sorted names of the claim's group: itself and all claims linked to it by shared pods. `pods` may be of
 * any namespace, and finished ones count too. The claim of an ephemeral volume is never grouped.
 */
export function listClaimGroup({ namespace, name }: ClaimName, pods: readonly Pod[]): readonly string[] {
  const uses = pods.filter(({ metadata }) => metadata.namespace === namespace).map(nonEphemeralClaimNames);
  const group = new Set([name]);
  // The loop also visits the names that it adds.
  for (const member of group) {
    for (const other of uses.filter((names) => names.includes(member)).flat()) group.add(other);
  }
  return [...group].sort();
}

/** Splits `claims` into groups that share pods, keeping their order. Unlisted claims can link groups too. */
export function splitIntoClaimGroups<T>(
  claims: readonly T[],
  nameOf: (claim: T) => ClaimName,
  pods: readonly Pod[],
): T[][] {
  const keyOf = (claim: ClaimName) => `${claim.namespace}/${listClaimGroup(claim, pods)[0]}`;
  return [...Map.groupBy(claims, (claim) => keyOf(nameOf(claim))).values()];
}

/**
 * Lists the other claims of the same pods. A claim without pods stays in the group that its copy plan records, as the
 * pods may be restarting or belong to a CronJob. `volumeOf` looks up a claim of the same namespace.
 */
export function findSiblingClaimNames(
  claim: ClaimName,
  pods: readonly Pod[],
  volumeOf: (claim: string) => PersistentVolume | undefined,
): readonly string[] {
  const used = new Set(
    pods.filter(({ metadata }) => metadata.namespace === claim.namespace).flatMap(nonEphemeralClaimNames),
  );
  if (used.has(claim.name)) return listClaimGroup(claim, pods).filter((name) => name !== claim.name);
  const planOf = (name: string) => {
    const volume = volumeOf(name);
    return volume && getCopyPlan(volume);
  };
  const agrees = (name: string) => planOf(name) === undefined || planOf(name)?.group?.claims.includes(claim.name);
  return planOf(claim.name)?.group?.claims.filter((name) => !used.has(name) && agrees(name)) ?? [];
}

function nonEphemeralClaimNames(pod: Pod): readonly string[] {
  return claimsOfPod(pod).flatMap(({ name, isEphemeral }) => (isEphemeral ? [] : [name]));
}
