/** Gives a claim that names no class of storage the fleet's default one. */
import { isClaim } from "#api/kinds/kind-guards.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { isDefaultStorageClass } from "#api/kinds/storage/storage-class.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { MutatingStep } from "./admission.ts";
import { readStorageClasses } from "./read-storage-classes.ts";

export const defaultStorageClass: MutatingStep = ({ fleet }, { operation, subresource, object }) =>
  operation === "CREATE" && subresource === undefined && isClaim(object)
    ? withDefaultStorageClass(fleet, object)
    : object;

/** Sets the default StorageClass, if there is one. Of several defaults the newest wins, as in Kubernetes. */
async function withDefaultStorageClass(
  objects: ObjectStore,
  claim: PersistentVolumeClaim,
): Promise<PersistentVolumeClaim> {
  // An empty name requests a volume without a class, so only a missing name gets the default.
  if (claim.spec.storageClassName !== undefined) return claim;
  const defaults = (await readStorageClasses(objects))
    .filter(isDefaultStorageClass)
    .sort((one, other) => compareText(other.metadata.creationTimestamp, one.metadata.creationTimestamp));
  const storageClassName = defaults[0]?.metadata.name;
  return storageClassName === undefined ? claim : { ...claim, spec: { ...claim.spec, storageClassName } };
}

function compareText(one = "", other = ""): number {
  return one < other ? -1 : one > other ? 1 : 0;
}
