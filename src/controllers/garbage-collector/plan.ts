/** Decides what happens to an object when its owners are deleted. */
import type { DeleteOptions } from "#api/meta/delete-options.ts";
import type { ApiObject, OwnerReference } from "#api/meta/object-meta.ts";

/** The fields that the garbage collector reads. */
export type Collectable = Pick<ApiObject, "metadata">;

export type OwnerState =
  | "present"
  /** The owner is being deleted in the foreground, so its dependents are deleted first. */
  | "deletingForeground"
  /** The owner is being deleted with the policy `Orphan`, so its dependents stay. */
  | "orphaning"
  | "gone";

export type DependentPlan =
  | { readonly action: "keep" }
  | { readonly action: "delete"; readonly policy: NonNullable<DeleteOptions["propagationPolicy"]> }
  /** Keeps the object and removes these owners from it. */
  | { readonly action: "release"; readonly uids: readonly string[] }
  /** Clears `blockOwnerDeletion` on the object's owner references, to break a cycle of objects waiting for each other. */
  | { readonly action: "unblock" };

const keep: DependentPlan = { action: "keep" };

/** Deletes an object once all its owners are gone. While one owner remains, only removes references to the others. */
export function planDependent(
  object: Collectable,
  stateOf: (owner: OwnerReference) => OwnerState,
  dependents: readonly Collectable[],
): DependentPlan {
  const owners = object.metadata.ownerReferences ?? [];
  if (owners.length === 0 || object.metadata.deletionTimestamp !== undefined) return keep;
  const states = new Map(owners.map((owner) => [owner.uid, stateOf(owner)]));
  const inState = (...wanted: readonly OwnerState[]) =>
    owners.map(({ uid }) => uid).filter((uid) => wanted.includes(states.get(uid) ?? "present"));
  if (inState("present", "orphaning").length > 0) {
    const uids = inState("gone", "deletingForeground", "orphaning");
    return uids.length === 0 ? keep : { action: "release", uids };
  }
  if (inState("deletingForeground").length > 0 && dependents.length > 0)
    return planForegroundDeletion(object, dependents);
  return { action: "delete", policy: propagationPolicyOf(object) };
}

/** Plans a foreground deletion, so that the waiting owners also wait for this object's dependents. Breaks cycles. */
function planForegroundDeletion(object: Collectable, dependents: readonly Collectable[]): DependentPlan {
  const isCircle = dependents.some((dependent) => isDeletingForeground(dependent));
  const blocks = object.metadata.ownerReferences?.some(({ blockOwnerDeletion }) => blockOwnerDeletion === true);
  return isCircle && blocks === true ? { action: "unblock" } : { action: "delete", policy: "Foreground" };
}

/** Returns the propagation policy that the object's finalizers request. */
function propagationPolicyOf({
  metadata: { finalizers = [] },
}: Collectable): NonNullable<DeleteOptions["propagationPolicy"]> {
  if (finalizers.includes(orphanFinalizer)) return "Orphan";
  return finalizers.includes(foregroundFinalizer) ? "Foreground" : "Background";
}

const orphanFinalizer = "orphan";
const foregroundFinalizer = "foregroundDeletion";

function isDeletingForeground({ metadata }: Collectable): boolean {
  return metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(foregroundFinalizer) === true;
}

/** The finalizer to remove from the owner once no dependent blocks its deletion. */
export function findFinalizerToRemove(
  owner: Collectable,
  dependents: readonly Collectable[],
  isBeyondReach: (dependent: Collectable) => boolean = () => false,
): string | undefined {
  const { deletionTimestamp, finalizers = [], uid } = owner.metadata;
  if (deletionTimestamp === undefined) return undefined;
  if (finalizers.includes(orphanFinalizer)) return dependents.length === 0 ? orphanFinalizer : undefined;
  if (!finalizers.includes(foregroundFinalizer)) return undefined;
  const isBlocked = dependents
    .filter((dependent) => !isBeyondReach(dependent))
    .some(({ metadata }) =>
      metadata.ownerReferences?.some((reference) => reference.uid === uid && reference.blockOwnerDeletion === true),
    );
  return isBlocked ? undefined : foregroundFinalizer;
}

/** Whether the garbage collector must handle the object's dependents before the object can be deleted. */
export function awaitsDependents({ metadata }: Collectable): boolean {
  const { deletionTimestamp, finalizers = [] } = metadata;
  return (
    deletionTimestamp !== undefined && [orphanFinalizer, foregroundFinalizer].some((name) => finalizers.includes(name))
  );
}

export function ownerState(owner: Collectable | undefined): OwnerState {
  if (owner === undefined) return "gone";
  if (owner.metadata.deletionTimestamp === undefined) return "present";
  if (owner.metadata.finalizers?.includes(orphanFinalizer)) return "orphaning";
  return owner.metadata.finalizers?.includes(foregroundFinalizer) ? "deletingForeground" : "present";
}
