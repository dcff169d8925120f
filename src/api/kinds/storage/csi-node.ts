import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32, mergeList, requiredText, textList } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { validateEach, validateText, validateUnique } from "../../validation/checks.ts";
import { driverName } from "../../validation/names.ts";

const prefix = definitionPrefix.storage;

const nodeDriverSchema = define(`${prefix}.CSINodeDriver`, "One driver on the node.", {
  name: requiredText,
  nodeID: requiredText,
  topologyKeys: textList,
  allocatable: define(`${prefix}.VolumeNodeResources`, "How many volumes the node can have.", {
    count: int32,
  }).optional(),
});

const csiNodeSchema = define(`${prefix}.CSINode`, "The drivers of volumes on one node.", {
  ...typeMeta("storage.k8s.io/v1", "CSINode"),
  metadata: objectMetaSchema,
  spec: define(`${prefix}.CSINodeSpec`, "The drivers.", {
    drivers: mergeList(nodeDriverSchema, "name").default([]),
  }).prefault({}),
});
type CsiNode = z.infer<typeof csiNodeSchema>;

export const csiNodeResource: Resource<CsiNode> = defineResource<CsiNode>({
  group: "storage.k8s.io",
  version: "v1",
  kind: "CSINode",
  plural: "csinodes",
  namespaced: false,
  schema: csiNodeSchema,
  columns: [
    nameColumn,
    {
      name: "Drivers",
      type: "integer",
      description: "How many drivers there are.",
      cell: ({ spec }) => spec.drivers.length,
    },
    ageColumn,
  ],
  answersWithDeleted: true,
  validate: ({ spec: { drivers } }) => [
    ...validateEach(drivers, "spec.drivers", ({ name }, path) => validateText(name, driverName, `${path}.name`)),
    ...validateUnique(
      drivers.map(({ name }) => name),
      (index) => `spec.drivers[${index}].name`,
    ),
  ],
});
