/** Warns when a new object names a StorageClass or node label that other clusters have but this fleet lacks. */

import { missingNodeLabels } from "#api/effects/other-clusters.ts";
import { isClaim, isVolume } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { missingStorageClassMessage, storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { readCollection } from "../storage/object-store.ts";
import type { MutatingStep } from "./admission.ts";
import { readStorageClasses } from "./read-storage-classes.ts";

/** The fields in which built-in kinds hold a pod spec or claim templates. */
interface WorkloadSpec extends Partial<Pick<PodSpec, "nodeSelector" | "affinity">> {
  readonly template?: { readonly spec?: WorkloadSpec };
  readonly jobTemplate?: { readonly spec?: WorkloadSpec };
  readonly volumeClaimTemplates?: readonly Pick<PersistentVolumeClaim, "spec">[];
}

export const warnOfMissingNames: MutatingStep = ({ fleet }, { resource, subresource, object, oldObject, warn }) => {
  if (subresource !== undefined || resource.isCustom === true) return object;
  const added = (namesOf: (object: ApiObject) => readonly string[]) =>
    namesOf(object).filter((name) => oldObject === undefined || !namesOf(oldObject).includes(name));
  const labels = added(requiredMissingLabels);
  const classes = added(storageClasses);
  if (labels.length + classes.length === 0) return object;
  return buildMissingNameWarnings(fleet, labels, classes).then((warnings) => {
    for (const text of warnings) warn(text);
    return object;
  });
};

async function buildMissingNameWarnings(
  fleet: ObjectStore,
  labels: readonly string[],
  classNames: readonly string[],
): Promise<readonly string[]> {
  const read = async (resource: AnyResource, names: readonly string[]) =>
    names.length === 0 ? [] : (await readCollection(fleet, resource, undefined)).map((found) => found.object);
  const nodes = await read(nodeResource, labels);
  const classes = classNames.length === 0 ? [] : await readStorageClasses(fleet);
  const missing = classNames.filter((name) => storageClassNamed(name, classes) === undefined);
  const volumes = (await read(persistentVolumeResource, missing)).filter(isVolume);
  return [
    ...labels.flatMap((label) => describeMissingLabel(label, nodes) ?? []),
    ...missing
      .filter((name) => volumes.every(({ spec }) => spec.storageClassName !== name))
      .map(missingStorageClassMessage),
  ];
}

/** `required` is a label's key, and ends in `=true` if the pods ask for k3s's value of a role. */
function describeMissingLabel(required: string, nodes: readonly ApiObject[]): string | undefined {
  const [label = "", value] = required.split("=");
  const found = nodes.flatMap(({ metadata }) => metadata.labels?.[label] ?? []);
  if (value === undefined ? found.length > 0 : found.includes(value)) return undefined;
  return `pods wait, because no board has the label ${required}: ${missingNodeLabels[label]}${value ? `=${value}` : ""}`;
}

function specOf(object: ApiObject): WorkloadSpec {
  return (object as { readonly spec?: WorkloadSpec }).spec ?? {};
}

/** Returns the labels from `missingNodeLabels` that the object's pods require. */
function requiredMissingLabels(object: ApiObject): readonly string[] {
  const own = specOf(object);
  const { nodeSelector, affinity } = (own.jobTemplate?.spec ?? own).template?.spec ?? own;
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const required = terms
    .flatMap(({ matchExpressions }) => matchExpressions ?? [])
    .filter(({ operator }) => operator === "In" || operator === "Exists")
    .map(({ key, values = [] }) => [key, values.join()] as const);
  return [...Object.entries(nodeSelector ?? {}), ...required]
    .filter(([key]) => Object.hasOwn(missingNodeLabels, key))
    .map(([key, value]) => (value === "true" && /\/(control-plane|master|etcd)$/.test(key) ? `${key}=true` : key));
}

function storageClasses(object: ApiObject): readonly string[] {
  const claims = isClaim(object) ? [object] : (specOf(object).volumeClaimTemplates ?? []);
  return claims.flatMap(({ spec }) => (spec.volumeName === undefined && spec.storageClassName) || []);
}
