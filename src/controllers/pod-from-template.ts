/** Creates pods from the template of a workload. */
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject, OwnerReference } from "#api/meta/object-meta.ts";

export type Owner = Pick<ApiObject, "apiVersion" | "kind" | "metadata">;

/**
 * The reference that makes `owner` the controller of an object. Foreground deletion of the owner deletes the object
 * first.
 */
export function controllerReference({ apiVersion, kind, metadata }: Owner): OwnerReference {
  const { name, uid = "" } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

export function podFromTemplate(owner: Owner, { metadata, spec }: PodTemplateSpec, name: string): Pod {
  const { namespace } = owner.metadata;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      generateName: `${owner.metadata.name}-`,
      ...(namespace !== undefined && { namespace }),
      ...(metadata.labels !== undefined && { labels: metadata.labels }),
      ...(metadata.annotations !== undefined && { annotations: metadata.annotations }),
      ...(metadata.finalizers !== undefined && { finalizers: metadata.finalizers }),
      ownerReferences: [controllerReference(owner)],
    },
    spec,
    status: {},
  };
}
