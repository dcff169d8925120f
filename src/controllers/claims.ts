/** Decides which objects a workload adopts and which it releases. Pure. */
import type { ApiObject, OwnerReference } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { controllerReference, type Owner } from "./pod-from-template.ts";

export interface Claim<T extends ApiObject> {
  readonly object: T;
  /** The object's new owner references. */
  readonly ownerReferences: readonly OwnerReference[];
  /** The object's new finalizers, if they change together with the owner. */
  readonly finalizers?: readonly string[];
}

/**
 * Adopts orphans that match the workload's selector, and releases its own objects that no longer match. Objects with
 * another controller are left alone, whatever their labels.
 */
export function planOwnerChanges<T extends ApiObject>(
  workload: Owner,
  owned: readonly T[],
  orphans: readonly T[],
  matches: (object: T) => boolean,
): readonly Claim<T>[] {
  if (workload.metadata.deletionTimestamp !== undefined) return [];
  const adopted = orphans.filter((object) => controllerOf(object) === undefined && matches(object));
  const released = owned.filter((object) => !matches(object));
  return [
    ...adopted.map((object) => ({
      object,
      ownerReferences: [...otherOwnerReferences(workload, object), controllerReference(workload)],
    })),
    ...released.map((object) => ({ object, ownerReferences: otherOwnerReferences(workload, object) })),
  ];
}

function otherOwnerReferences(workload: Owner, object: ApiObject): readonly OwnerReference[] {
  return (object.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== workload.metadata.uid);
}
