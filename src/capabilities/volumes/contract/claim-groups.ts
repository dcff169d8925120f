/**
 * Groups claims by their ties (`api/rules/applications/claim-ties.ts`). A claim's *siblings* must be on its board, because
 * the same pods use them. Its *companions* are the other claims of its application, whose data must be from the same moment.
 */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type ClaimTies, findClaimTies } from "#api/rules/applications/claim-ties.ts";
import { memoize } from "#lib/memoize.ts";
import { getCopyPlan } from "./copy-plan.ts";

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/** Looks up the volume of a claim in the same namespace. */
type VolumeOf = (claim: string) => PersistentVolume | undefined;

const findTiesOfPods = memoize((pods: readonly Pod[]) => findClaimTies(pods));

/** Splits `claims` into the groups that must be from one moment, keeping their order. Unlisted claims can link groups too. */
export function splitIntoClaimGroups<T>(claims: readonly T[], nameOf: (claim: T) => ClaimName, ties: ClaimTies): T[][] {
  const keyOf = (claim: ClaimName) => `${claim.namespace}/${ties.ofOneMoment(claim)[0]}`;
  return [...Map.groupBy(claims, (claim) => keyOf(nameOf(claim))).values()];
}

/** Lists the other claims that must be on the claim's board, whether or not a pod runs. */
export function findSiblingClaimNames(claim: ClaimName, ties: ClaimTies, volumeOf: VolumeOf): readonly string[] {
  if (ties.isUsed(claim)) return ties.onOneBoard(claim).filter((name) => name !== claim.name);
  return listRecordedGroup(claim, ties, volumeOf);
}

/**
 * Lists the siblings that the present pods need. Only they can keep a copy from being promoted: a database does not wait
 * for the claim of its nightly dump. A claim without pods keeps the siblings that its copy plan records.
 */
export function findNeededClaimNames(
  claim: ClaimName,
  pods: readonly Pod[],
  ties: ClaimTies,
  volumeOf: VolumeOf,
): readonly string[] {
  const present = findTiesOfPods(pods);
  const names = findSiblingClaimNames(claim, present, volumeOf);
  return ties.isUsed(claim) ? names.filter((name) => ties.onOneBoard(claim).includes(name)) : names;
}

/** A claim that nothing uses stays with the unused claims of its copy plan, as pods without a workload may come again. */
function listRecordedGroup(claim: ClaimName, ties: ClaimTies, volumeOf: VolumeOf): readonly string[] {
  const planOf = (name: string) => {
    const volume = volumeOf(name);
    return volume && getCopyPlan(volume);
  };
  const agrees = (name: string) => planOf(name) === undefined || planOf(name)?.group?.claims.includes(claim.name);
  return planOf(claim.name)?.group?.claims.filter((name) => !ties.isUsed({ ...claim, name }) && agrees(name)) ?? [];
}
