/**
 * Decides the owners of the claims of a StatefulSet's pods. A claim is deleted with its last owner, and stays if it has
 * none.
 */
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { OwnerReference } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Claim } from "../claims.ts";
import { controllerReference, type Owner } from "../pod-from-template.ts";

/**
 * Returns the owner that a claim should have under the retention policy. `surplus` is the claim's pod if a scale-down
 * removes it: with `whenScaled: Delete`, the claim is deleted with that pod.
 */
export function claimOwner(set: StatefulSet, surplus: Pod | undefined): Owner | undefined {
  const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy;
  if (surplus !== undefined && whenScaled === "Delete") return surplus;
  return whenDeleted === "Delete" ? set : undefined;
}

/** The new owners of `claim`; undefined if they are up to date, or if the claim has another controller. */
export function planClaimOwner(
  set: StatefulSet,
  podName: string,
  claim: PersistentVolumeClaim,
  surplus: Pod | undefined,
): Claim<PersistentVolumeClaim> | undefined {
  const isOurs = ({ kind, name, uid }: OwnerReference) =>
    uid === set.metadata.uid || (kind === "Pod" && name === podName);
  const current = claim.metadata.ownerReferences ?? [];
  const controller = controllerOf(claim);
  if (controller !== undefined && !isOurs(controller)) return undefined;
  const owner = claimOwner(set, surplus);
  const others = current.filter((reference) => !isOurs(reference));
  const ownerReferences = owner === undefined ? others : [...others, controllerReference(owner)];
  return sameJson(current, ownerReferences) ? undefined : { object: claim, ownerReferences };
}

/**
 * Whether the claim is being deleted, or will be together with its surplus pod. A new pod of that name must wait for a
 * new claim.
 */
export function isClaimBeingRemoved({ spec }: StatefulSet, claim: PersistentVolumeClaim, podName: string): boolean {
  if (claim.metadata.deletionTimestamp !== undefined) return true;
  const owner = controllerOf(claim);
  const goesWithPod = owner?.kind === "Pod" && owner.name === podName;
  return goesWithPod && spec.persistentVolumeClaimRetentionPolicy.whenScaled === "Delete";
}
