import { z } from "zod";
import type { Column } from "../../define-resource.ts";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int64, setOf } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { validateChoice } from "../../validation/checks.ts";
import { driverName } from "../../validation/names.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";

const prefix = definitionPrefix.storage;

const csiDriverSchema = define(`${prefix}.CSIDriver`, "Says what a driver of volumes needs and can do.", {
  ...typeMeta("storage.k8s.io/v1", "CSIDriver"),
  metadata: objectMetaSchema,
  spec: define(`${prefix}.CSIDriverSpec`, "What the driver needs and can do.", {
    attachRequired: z.boolean().default(true),
    podInfoOnMount: z.boolean().default(false),
    volumeLifecycleModes: setOf(z.string()).default(["Persistent"]),
    storageCapacity: z.boolean().default(false),
    fsGroupPolicy: z.string().default("ReadWriteOnceWithFSType"),
    tokenRequests: z
      .array(
        define(`${prefix}.TokenRequest`, "A token of the pod's service account for the driver.", {
          audience: z.string(),
          expirationSeconds: int64,
        }),
      )
      .optional(),
    requiresRepublish: z.boolean().default(false),
    seLinuxMount: z.boolean().default(false),
    nodeAllocatableUpdatePeriodSeconds: int64,
  }).prefault({}),
});
type CsiDriver = z.infer<typeof csiDriverSchema>;

const flagColumn = (
  name: string,
  description: string,
  cell: (spec: CsiDriver["spec"]) => boolean,
): Column<CsiDriver> => ({
  name,
  type: "boolean",
  description,
  cell: ({ spec }) => cell(spec),
});

export const csiDriverResource: Resource<CsiDriver> = defineResource<CsiDriver>({
  group: "storage.k8s.io",
  version: "v1",
  kind: "CSIDriver",
  plural: "csidrivers",
  namespaced: false,
  schema: csiDriverSchema,
  nameRule: driverName,
  columns: [
    nameColumn,
    flagColumn(
      "AttachRequired",
      "Whether volumes are attached before they are mounted.",
      (spec) => spec.attachRequired,
    ),
    flagColumn("PodInfoOnMount", "Whether the driver is told of the pod.", (spec) => spec.podInfoOnMount),
    flagColumn("StorageCapacity", "Whether the driver reports its free space.", (spec) => spec.storageCapacity),
    {
      name: "TokenRequests",
      description: "The audiences of the driver's tokens.",
      cell: ({ spec }) => spec.tokenRequests?.map(({ audience }) => audience).join(",") ?? "<unset>",
    },
    flagColumn(
      "RequiresRepublish",
      "Whether volumes are mounted again at intervals.",
      (spec) => spec.requiresRepublish,
    ),
    {
      name: "Modes",
      description: "The kinds of its volumes.",
      cell: ({ spec }) => spec.volumeLifecycleModes.join(","),
    },
    ageColumn,
  ],
  answersWithDeleted: true,
  validate: ({ spec }) => [
    ...validateChoice(spec.fsGroupPolicy, ["File", "None", "ReadWriteOnceWithFSType"], "spec.fsGroupPolicy"),
    ...spec.volumeLifecycleModes.flatMap((mode) =>
      validateChoice(mode, ["Persistent", "Ephemeral"], "spec.volumeLifecycleModes"),
    ),
  ],
  validateUpdate: (next, current) =>
    (["attachRequired", "volumeLifecycleModes"] as const).flatMap((name) =>
      validateUnchanged(`spec.${name}`, next.spec[name], current.spec[name]),
    ),
});
