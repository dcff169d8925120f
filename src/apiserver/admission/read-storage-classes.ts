/** Reads the fleet's StorageClasses for the steps of admission that concern claims. */
import { isStorageClass } from "#api/kinds/kind-guards.ts";
import { type StorageClass, storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { type ObjectStore, readCollection } from "../storage/object-store.ts";

export async function readStorageClasses(fleet: ObjectStore): Promise<readonly StorageClass[]> {
  const found = await readCollection(fleet, storageClassResource, undefined);
  return found.map(({ object }) => object).filter(isStorageClass);
}
