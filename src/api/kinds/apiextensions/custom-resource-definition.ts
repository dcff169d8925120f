import { z } from "zod";
import { definitionWarnings } from "../../custom/definition-warnings.ts";
import { validateSubmittedVersion } from "../../custom/validate-submitted-version.ts";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int64, mapList, text, textList } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { createdAtColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { validateEach } from "../../validation/checks.ts";
import { customResourceDefinitionSpecSchema } from "./custom-resource-definition-spec.ts";
import {
  validateCustomResourceDefinition,
  validateCustomResourceDefinitionUpdate,
} from "./validate-custom-resource-definition.ts";

const prefix = definitionPrefix.apiextensions;

const customResourceDefinitionStatusSchema = define(
  `${prefix}.CustomResourceDefinitionStatus`,
  "Whether the kind is served.",
  {
    conditions: mapList(
      define(`${prefix}.CustomResourceDefinitionCondition`, "A condition of the definition.", {
        // Lenient, because Kubernetes does not validate these conditions.
        type: z.string().default(""),
        status: z.string().default(""),
        lastTransitionTime: time,
        reason: text,
        message: text,
        observedGeneration: int64,
      }),
      "type",
    ).optional(),
    acceptedNames: define(`${prefix}.CustomResourceDefinitionNames`, "What the kind is called.", {
      plural: z.string().default(""),
      singular: text,
      shortNames: textList,
      kind: z.string().default(""),
      listKind: text,
      categories: textList,
    }).prefault({}),
    storedVersions: textList.default([]),
    observedGeneration: int64,
  },
  { acceptedNames: "The names under which it is served.", storedVersions: "Versions that objects may be stored in." },
);

const customResourceDefinitionSchema = define(
  `${prefix}.CustomResourceDefinition`,
  "Makes a kind known to the fleet.",
  {
    ...typeMeta("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
    metadata: objectMetaSchema,
    spec: customResourceDefinitionSpecSchema,
    status: customResourceDefinitionStatusSchema.prefault({}),
  },
  { spec: "What the kind is.", status: "Whether it is served; written by the fleet." },
);
export type CustomResourceDefinition = z.infer<typeof customResourceDefinitionSchema>;

const resource = defineResource<CustomResourceDefinition>({
  group: "apiextensions.k8s.io",
  version: "v1",
  kind: "CustomResourceDefinition",
  plural: "customresourcedefinitions",
  shortNames: ["crd", "crds"],
  categories: ["api-extensions"],
  namespaced: false,
  schema: customResourceDefinitionSchema,
  columns: [nameColumn, createdAtColumn],
  desired: ({ spec }) => spec,
  initialStatus: ({ spec }) => ({
    conditions: [],
    acceptedNames: { plural: "", kind: "" },
    storedVersions: spec.versions.filter(({ storage }) => storage).map(({ name }) => name),
  }),
  validate: validateCustomResourceDefinition,
  validateSubmitted: ({ spec }) => validateEach(spec.versions, "spec.versions", validateSubmittedVersion),
  warnings: definitionWarnings,
  validateUpdate: validateCustomResourceDefinitionUpdate,
});

/** Adds the storage version to `status.storedVersions`, because objects may use it right after this write. */
function withStorageVersion(definition: CustomResourceDefinition): CustomResourceDefinition {
  const { spec, status } = definition;
  const stored = spec.versions.filter(({ storage }) => storage).map(({ name }) => name);
  const storedVersions = [...new Set([...status.storedVersions, ...stored])];
  return { ...definition, status: { ...status, storedVersions } };
}

export const customResourceDefinitionResource: Resource<CustomResourceDefinition> = {
  ...resource,
  prepareForUpdate: (next, current) => withStorageVersion(resource.prepareForUpdate(next, current)),
  prepareForStatusUpdate: (next, current) => withStorageVersion(resource.prepareForStatusUpdate(next, current)),
};
