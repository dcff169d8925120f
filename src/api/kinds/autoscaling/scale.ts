/** The `scale` subresource, the same for every workload: current and desired number of pods. */

import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { type ApiObject, objectMetaSchema } from "../../meta/object-meta.ts";
import { count, define, text } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource, ScaleAccess } from "../../resource.ts";

const prefix = "io.k8s.api.autoscaling.v1";

export const scaleSchema = define(
  `${prefix}.Scale`,
  "The current and desired number of a workload's replicas.",
  {
    ...typeMeta("autoscaling/v1", "Scale"),
    metadata: objectMetaSchema.prefault({}),
    spec: define(`${prefix}.ScaleSpec`, "The desired number of replicas.", { replicas: count }).prefault({}),
    status: define(
      `${prefix}.ScaleStatus`,
      "How many replicas there are.",
      { replicas: count, selector: text },
      { selector: "Selects the pods of the workload, as text for queries." },
    ).prefault({}),
  },
  { spec: "The desired number of replicas.", status: "How many there are." },
);
export type Scale = z.infer<typeof scaleSchema>;

/** Builds the Scale object of a workload. */
export function scaleOf(access: ScaleAccess<ApiObject>, object: ApiObject): Scale {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  return {
    apiVersion: "autoscaling/v1",
    kind: "Scale",
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { replicas: access.desired(object) },
    status: { replicas: access.observed(object), selector: access.selector(object) },
  };
}

/** The `Resource` of Scale objects. It only defines their table columns: scales cannot be listed. */
export const scaleResource: Resource<Scale> = defineResource<Scale>({
  group: "autoscaling",
  version: "v1",
  kind: "Scale",
  plural: "scales",
  namespaced: true,
  schema: scaleSchema,
  columns: [
    nameColumn,
    {
      name: "Desired",
      type: "integer",
      description: "The desired number of replicas.",
      cell: ({ spec }) => spec.replicas,
    },
    { name: "Available", type: "integer", description: "How many there are.", cell: ({ status }) => status.replicas },
    ageColumn,
  ],
});
