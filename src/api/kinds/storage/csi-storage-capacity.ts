import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { quantitySchema } from "../../meta/quantity.ts";
import { define, definitionPrefix, requiredText } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { validateText } from "../../validation/checks.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { dnsSubdomain } from "../../validation/names.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";

const capacitySchema = define(
  `${definitionPrefix.storage}.CSIStorageCapacity`,
  "The free space that a driver has for one class on some nodes.",
  {
    ...typeMeta("storage.k8s.io/v1", "CSIStorageCapacity"),
    metadata: objectMetaSchema,
    nodeTopology: labelSelectorSchema.optional(),
    storageClassName: requiredText,
    capacity: quantitySchema.optional(),
    maximumVolumeSize: quantitySchema.optional(),
  },
);
type CsiStorageCapacity = z.infer<typeof capacitySchema>;

export const csiStorageCapacityResource: Resource<CsiStorageCapacity> = defineResource<CsiStorageCapacity>({
  group: "storage.k8s.io",
  version: "v1",
  kind: "CSIStorageCapacity",
  plural: "csistoragecapacities",
  namespaced: true,
  schema: capacitySchema,
  columns: [
    nameColumn,
    {
      name: "StorageClassName",
      description: "The class of storage.",
      cell: ({ storageClassName }) => storageClassName,
    },
    { name: "Capacity", description: "The free space.", cell: ({ capacity }) => capacity ?? "<unset>" },
  ],
  validate: ({ nodeTopology, storageClassName }) => [
    ...validateLabelSelector(nodeTopology, "nodeTopology"),
    ...validateText(storageClassName, dnsSubdomain, "storageClassName"),
  ],
  validateUpdate: (next, current) =>
    (["nodeTopology", "storageClassName"] as const).flatMap((name) =>
      validateUnchanged(name, next[name], current[name]),
    ),
});
