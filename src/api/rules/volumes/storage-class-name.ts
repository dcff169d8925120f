/** Finds the StorageClass that a claim names. */
import type { StorageClass } from "../../kinds/storage/storage-class.ts";

/** The class that every fleet has. */
export const localClassName = "local";
/** k3s's name for the same class. It means `local` unless a class has this name. */
const otherName = "local-path";

export function storageClassNamed(name: string, classes: readonly StorageClass[]): StorageClass | undefined {
  const named = (wanted: string) => classes.find(({ metadata }) => metadata.name === wanted);
  const found = named(name);
  if (found !== undefined || name !== otherName) return found;
  const local = named(localClassName);
  return local && { ...local, metadata: { ...local.metadata, name } };
}

export function missingStorageClassMessage(name: string): string {
  return `storageclass.storage.k8s.io "${name}" not found: create that class with the provisioner bramble.io/local, or a volume of that class, or create the claim again with storageClassName: ${localClassName}`;
}
