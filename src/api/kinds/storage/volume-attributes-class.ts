import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, requiredText, stringMap } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { required } from "../../validation/cause.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";

const attributesClassSchema = define(
  `${definitionPrefix.storage}.VolumeAttributesClass`,
  "Settings that a driver can change while a volume exists.",
  {
    ...typeMeta("storage.k8s.io/v1", "VolumeAttributesClass"),
    metadata: objectMetaSchema,
    driverName: requiredText,
    parameters: stringMap,
  },
);
type VolumeAttributesClass = z.infer<typeof attributesClassSchema>;

export const volumeAttributesClassResource: Resource<VolumeAttributesClass> = defineResource<VolumeAttributesClass>({
  group: "storage.k8s.io",
  version: "v1",
  kind: "VolumeAttributesClass",
  plural: "volumeattributesclasses",
  shortNames: ["vac"],
  namespaced: false,
  schema: attributesClassSchema,
  columns: [
    nameColumn,
    { name: "DriverName", description: "The driver.", cell: ({ driverName }) => driverName },
    ageColumn,
  ],
  answersWithDeleted: true,
  validate: ({ parameters }) =>
    parameters === undefined ? [required("parameters", "must contain at least one key/value pair")] : [],
  validateUpdate: (next, current) =>
    (["driverName", "parameters"] as const).flatMap((name) => validateUnchanged(name, next[name], current[name])),
});
