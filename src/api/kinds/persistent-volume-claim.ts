import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { defineResource } from "../define-resource.ts";
import { conditionStatusSchema } from "../meta/condition.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { compareQuantities } from "../meta/quantity.ts";
import { define, definitionPrefix, mergeList, pointerText, requiredText, stringMap, text } from "../meta/schema.ts";
import { time } from "../meta/time.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { accessModesText, ageColumn, nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, forbidden, immutable } from "../validation/cause.ts";
import { operationStatusSchema } from "./claim-operation.ts";
import {
  accessModeSchema,
  attributesClassColumn,
  claimSpecSchema,
  validateClaimSources,
  validateClaimSpec,
} from "./claim-spec.ts";
import { resourceList } from "./resource-requirements.ts";

const prefix = definitionPrefix.core;

const claimConditionSchema = define(`${prefix}.PersistentVolumeClaimCondition`, "A condition of a claim.", {
  type: requiredText,
  status: conditionStatusSchema,
  lastProbeTime: time,
  lastTransitionTime: time,
  reason: text,
  message: text,
});

export const claimStatusSchema = define(
  `${prefix}.PersistentVolumeClaimStatus`,
  "Whether the claim is served, and by how much.",
  {
    phase: z.enum(["Pending", "Bound", "Lost"]).optional(),
    accessModes: z.array(accessModeSchema).optional(),
    capacity: resourceList,
    conditions: mergeList(claimConditionSchema, "type").optional(),
    allocatedResources: resourceList,
    allocatedResourceStatuses: stringMap,
    currentVolumeAttributesClassName: pointerText,
    modifyVolumeStatus: define(`${prefix}.ModifyVolumeStatus`, "The progress of a change of the volume's attributes.", {
      targetVolumeAttributesClassName: text,
      status: z.enum(["InProgress", "Infeasible", "Pending"]),
    }).optional(),
    operation: operationStatusSchema.optional(),
  },
);

export const persistentVolumeClaimSchema = define(
  `${prefix}.PersistentVolumeClaim`,
  "A request for storage that pods can mount.",
  {
    ...typeMeta("v1", "PersistentVolumeClaim"),
    metadata: objectMetaSchema,
    spec: claimSpecSchema.prefault({}),
    status: claimStatusSchema.default({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type PersistentVolumeClaim = z.infer<typeof persistentVolumeClaimSchema>;

export const persistentVolumeClaimResource: Resource<PersistentVolumeClaim> = defineResource<PersistentVolumeClaim>({
  group: "",
  version: "v1",
  kind: "PersistentVolumeClaim",
  plural: "persistentvolumeclaims",
  shortNames: ["pvc"],
  namespaced: true,
  schema: persistentVolumeClaimSchema,
  columns: [
    nameColumn,
    {
      name: "Status",
      description: "Whether the claim is served.",
      cell: ({ metadata, status }) => (metadata.deletionTimestamp === undefined ? (status.phase ?? "") : "Terminating"),
    },
    { name: "Volume", description: "The volume that serves the claim.", cell: ({ spec }) => spec.volumeName ?? "" },
    {
      name: "Capacity",
      description: "How large the volume is.",
      cell: ({ spec, status }) => (spec.volumeName === undefined ? "" : (ownValue(status.capacity, "storage") ?? "")),
    },
    {
      name: "Access Modes",
      description: "How boards may mount the volume.",
      cell: ({ spec, status }) => (spec.volumeName === undefined ? "" : accessModesText(status.accessModes)),
    },
    { name: "StorageClass", description: "The class of storage.", cell: ({ spec }) => spec.storageClassName ?? "" },
    attributesClassColumn,
    ageColumn,
    { name: "VolumeMode", description: "Filesystem or Block.", wide: true, cell: ({ spec }) => spec.volumeMode },
  ],
  initialStatus: () => ({ phase: "Pending" }),
  validate: ({ spec }) => validateClaimSpec(spec, "spec"),
  validateSubmitted: ({ spec }) => validateClaimSources(spec, "spec"),
  answersWithDeleted: true,
  validateUpdate: validateClaimUpdate,
});

/** Validates an update: volume and class may be set once, and a bound claim may be resized if admission allows. */
function validateClaimUpdate(next: PersistentVolumeClaim, current: PersistentVolumeClaim): Cause[] {
  const causes: Cause[] = [];
  const isBound = current.status.phase === "Bound";
  const mutable = isBound ? { resources: undefined, volumeAttributesClassName: undefined } : {};
  const bindable = current.spec.volumeName === undefined ? { volumeName: undefined } : {};
  const classable = current.spec.storageClassName === undefined ? { storageClassName: undefined } : {};
  const kept = { ...mutable, ...bindable, ...classable, hold: undefined, operation: undefined };
  const fixedPart = ({ spec }: PersistentVolumeClaim) => ({ ...spec, ...kept, limits: spec.resources.limits });
  if (!sameJson(fixedPart(next), fixedPart(current)))
    causes.push(
      immutable(
        forbidden(
          "spec",
          "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims",
        ),
      ),
    );
  const desired = ownValue(next.spec.resources.requests, "storage") ?? "0";
  const before = ownValue(current.spec.resources.requests, "storage") ?? "0";
  const held = ownValue(current.status.capacity, "storage");
  // The request may be lowered again after a failed expansion, but not below the actual capacity.
  if (compareQuantities(desired, before) < 0 && (held === undefined || compareQuantities(desired, held) < 0)) {
    const least = held === undefined ? "previous value" : "status.capacity";
    causes.push(forbidden("spec.resources.requests.storage", `field can not be less than ${least}`));
  }
  return causes;
}
