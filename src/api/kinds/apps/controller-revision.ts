import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { controllerOf } from "../../meta/owner.ts";
import { annotate, define, definitionPrefix, int64Value, mapOf } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, required } from "../../validation/cause.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { validateNonnegative } from "../../validation/share.ts";

const anything = mapOf(z.unknown());

const controllerRevisionSchema = define(
  `${definitionPrefix.apps}.ControllerRevision`,
  "An earlier revision of a workload, kept for rollbacks.",
  {
    ...typeMeta("apps/v1", "ControllerRevision"),
    metadata: objectMetaSchema,
    data: annotate(anything, {
      definition: "io.k8s.apimachinery.pkg.runtime.RawExtension",
      description: "Any object.",
      openapi: { type: "object" },
      mapType: "atomic",
      values: z.unknown(),
    }).optional(),
    revision: int64Value.default(0),
  },
  { data: "The state. Cannot be changed.", revision: "The higher, the later." },
);
export type ControllerRevision = z.infer<typeof controllerRevisionSchema>;

export const controllerRevisionResource: Resource<ControllerRevision> = defineResource<ControllerRevision>({
  group: "apps",
  version: "v1",
  kind: "ControllerRevision",
  plural: "controllerrevisions",
  namespaced: true,
  schema: controllerRevisionSchema,
  columns: [
    nameColumn,
    { name: "Controller", description: "The workload.", cell: controllerText },
    { name: "Revision", description: "The higher, the later.", cell: ({ revision }) => revision },
    ageColumn,
  ],
  validate: ({ data, revision }): Cause[] => [
    ...(data === undefined ? [required("data", "data is mandatory")] : []),
    ...validateNonnegative(revision, "revision"),
  ],
  validateUpdate: (next, current) => validateUnchanged("data", next.data, current.data),
});

/** Formats the owning controller, for example as `daemonset.apps/web`. */
function controllerText(revision: ControllerRevision): string {
  const owner = controllerOf(revision);
  if (owner === undefined) return "<none>";
  const group = owner.apiVersion.includes("/") ? `.${owner.apiVersion.split("/")[0]}` : "";
  return `${owner.kind.toLowerCase()}${group}/${owner.name}`;
}
