/** Decides which objects to delete after their removal from the manifests: ManifestSources, `apply --prune`, `diff`. */
import { findInstruction } from "./foreign-instructions.ts";
import type { PlainObject } from "./manifest-object.ts";

/** The `namespace/name` of the ManifestSource that manages the object. */
export const sourceAnnotation = "bramble.io/source";
/** The field manager as which every ManifestSource applies its objects. */
export const sourceManager = "bramble-source";
/** On a workload of a source: a hash of the pod template that the source applied last. */
export const templateAnnotation = "bramble.io/source-template";
/** On any object: with `"false"`, neither a ManifestSource nor `bramble apply --prune` deletes it. */
const pruneAnnotation = "bramble.io/prune";

/** Kinds that are never pruned, because deleting them also deletes data or other objects. */
const neverPruned = new Set([
  "Namespace",
  "Node",
  "PersistentVolume",
  "PersistentVolumeClaim",
  "CustomResourceDefinition",
]);

/** The kinds that are applied first and last, in dependency order. Others, such as ConfigMaps, come in between. */
const firstKinds = [
  ...["Namespace", "CustomResourceDefinition", "ServiceAccount"],
  ...["ClusterRole", "Role", "ClusterRoleBinding", "RoleBinding", "Project"],
];
const lastKinds = ["DaemonSet", "Deployment", "StatefulSet", "ReplicaSet", "BoardJob", "CronJob", "Job", "Pod"];

/** Returns the rank of an object's kind. Lower ranks are applied first, and pruned last. */
export function applyOrderOf({ kind }: { readonly kind: string }): number {
  if (firstKinds.includes(kind)) return firstKinds.indexOf(kind);
  return firstKinds.length + (makesPods({ kind }) ? 1 : 0);
}

export function makesPods({ kind }: { readonly kind: string }): boolean {
  return lastKinds.includes(kind);
}

export interface PrunePlan<T> {
  /** The objects to delete, in this order. */
  readonly remove: readonly T[];
  /** Objects that were also removed from the manifests, but that only a person may delete. */
  readonly spare: readonly T[];
}

/**
 * Plans which of the `earlier` objects to delete because their uid is no longer `present` in the manifests. Uids are
 * compared because one object may be served under several groups and versions.
 */
export function planPrune<T extends { readonly live: PlainObject }>(
  earlier: readonly T[],
  present: ReadonlySet<string | undefined>,
): PrunePlan<T> {
  const left = [...new Map(earlier.map((each) => [each.live.metadata.uid, each])).values()]
    .filter(({ live: { metadata } }) => !present.has(metadata.uid) && metadata.deletionTimestamp === undefined)
    .sort((one, other) => applyOrderOf(other.live) - applyOrderOf(one.live));
  return { remove: left.filter(({ live }) => !isSpared(live)), spare: left.filter(({ live }) => isSpared(live)) };
}

/** Whether only a person may delete the object. */
export function isSpared(object: PlainObject): boolean {
  const isOwned = object.metadata.ownerReferences?.some(({ controller }) => controller === true) === true;
  return neverPruned.has(object.kind) || isMarkedToKeep(object) || isOwned;
}

/** Whether the object has left a Compose project's file, and the leader deletes it when no board needs it. */
export function isRetired({ metadata }: Pick<PlainObject, "metadata">): boolean {
  return metadata.ownerReferences?.some(({ kind, controller }) => controller && kind === "Project") === true;
}

export function isMarkedToKeep({ metadata }: PlainObject): boolean {
  return (
    metadata.annotations?.[pruneAnnotation]?.toLowerCase() === "false" ||
    findInstruction(metadata, "keep", "leave") !== undefined
  );
}
