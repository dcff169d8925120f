/** The spec of a PersistentVolumeClaim, also used in templates for claims of pods. */

import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import type { Column } from "../define-resource.ts";
import { labelSelectorSchema } from "../meta/label-selector.ts";
import { templateMetaSchema } from "../meta/object-meta.ts";
import { compareQuantities } from "../meta/quantity.ts";
import { define, definitionPrefix, isPlainObject, pointerText, text } from "../meta/schema.ts";
import { type Cause, forbidden, invalid, required } from "../validation/cause.ts";
import { validateText } from "../validation/checks.ts";
import { validateLabelSelector } from "../validation/label-selector.ts";
import { dnsSubdomain } from "../validation/names.ts";
import { holdOwnerSchema, operationOrderSchema } from "./claim-operation.ts";
import { typedLocalObjectReferenceSchema, typedObjectReferenceSchema } from "./references.ts";
import { volumeResourceRequirementsSchema } from "./resource-requirements.ts";

const prefix = definitionPrefix.core;

export const accessModeSchema = z.enum(["ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany", "ReadWriteOncePod"]);
export const volumeModeSchema = z.enum(["Filesystem", "Block"]);

/** Treats an empty `dataSource: {}`, which Helm charts write, as absent. */
function dropEmptySource(source: unknown): unknown {
  return isPlainObject(source) && Object.values(source).every((value) => value === "") ? undefined : source;
}

export const claimSpecSchema = define(
  `${prefix}.PersistentVolumeClaimSpec`,
  "What kind of volume is asked for.",
  {
    accessModes: z.array(accessModeSchema).optional(),
    selector: labelSelectorSchema.optional(),
    resources: volumeResourceRequirementsSchema.default({}),
    volumeName: text,
    storageClassName: pointerText,
    volumeMode: volumeModeSchema.default("Filesystem"),
    dataSource: z.preprocess(dropEmptySource, typedLocalObjectReferenceSchema.optional()).optional(),
    dataSourceRef: typedObjectReferenceSchema.optional(),
    volumeAttributesClassName: pointerText,
    hold: holdOwnerSchema.optional(),
    operation: operationOrderSchema.optional(),
  },
  {
    accessModes: "How boards may mount the volume: ReadWriteOnce, ReadOnlyMany, ReadWriteMany or ReadWriteOncePod.",
    selector: "Which PersistentVolumes may serve the claim.",
    resources: "How large the volume must be.",
    volumeName: "The PersistentVolume that serves the claim.",
    storageClassName: "The class of storage; the default class where absent, none where empty.",
    volumeMode: "Filesystem or Block.",
  },
);

export type ClaimSpec = z.infer<typeof claimSpecSchema>;

export const claimTemplateSchema = define(`${prefix}.PersistentVolumeClaimTemplate`, "A claim to be made for a pod.", {
  metadata: templateMetaSchema.default({}),
  spec: claimSpecSchema.prefault({}),
});

/** Validates the spec of a claim, also in a template. */
export function validateClaimSpec(spec: ClaimSpec, path: string): Cause[] {
  const causes = validateLabelSelector(spec.selector, `${path}.selector`);
  const modes = spec.accessModes ?? [];
  if (modes.length === 0) causes.push(required(`${path}.accessModes`, "at least 1 access mode is required"));
  if (modes.includes("ReadWriteOncePod") && modes.length > 1)
    causes.push(forbidden(`${path}.accessModes`, "may not use ReadWriteOncePod with other access modes"));
  const size = ownValue(spec.resources.requests, "storage");
  if (size === undefined) causes.push(required(`${path}.resources[storage]`));
  else if (compareQuantities(size, "0") <= 0)
    causes.push(invalid(`${path}.resources[storage]`, size, "must be greater than zero"));
  const name = spec.storageClassName;
  const wrong = name === undefined || name === "" ? undefined : dnsSubdomain(name);
  if (wrong !== undefined) causes.push(invalid(`${path}.storageClassName`, name, wrong));
  return causes;
}

/** Validates the names of the objects that a claim refers to. Stored claims may have any. */
export function validateClaimSources(spec: ClaimSpec, path: string): Cause[] {
  return [
    ...validateText(spec.volumeAttributesClassName || undefined, dnsSubdomain, `${path}.volumeAttributesClassName`),
    ...(["dataSource", "dataSourceRef"] as const).flatMap((field) => {
      const { apiGroup = "", kind = "PersistentVolumeClaim" } = spec[field] ?? {};
      if (apiGroup !== "") return validateText(apiGroup, dnsSubdomain, `${path}.${field}.apiGroup`);
      if (kind === "PersistentVolumeClaim" || field === "dataSource") return [];
      return [
        invalid(`${path}.${field}`, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup"),
      ];
    }),
  ];
}

export const attributesClassColumn: Column<{ readonly spec: Pick<ClaimSpec, "volumeAttributesClassName"> }> = {
  name: "VolumeAttributesClass",
  description: "The class of the volume's attributes.",
  cell: ({ spec }) => spec.volumeAttributesClassName || "<unset>",
};
