/** The data needed to recreate the claim of a directory, after both the claim and its volume were deleted. */

import { z } from "zod";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { typedLocalObjectReferenceSchema, typedObjectReferenceSchema } from "#api/kinds/references.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { holdPurposeAnnotation } from "#api/rules/volumes/hold-purpose.ts";
import { holdAnnotation } from "#api/volume-names.ts";

/**
 * On a PersistentVolume, once its claim is deleted: the claim's labels and annotations, by which Helm recognizes its
 * objects, and the source of a clone, which a manifest cannot add later.
 */
export const claimMetadataAnnotation = "bramble.io/claim-metadata";

const texts = z.record(z.string(), z.string());
const claimMetadataSchema = z.object({
  labels: texts.optional(),
  annotations: texts.optional(),
  dataSource: typedLocalObjectReferenceSchema.optional(),
  dataSourceRef: typedObjectReferenceSchema.optional(),
  /** The name of the application with which the claim was deleted. */
  application: z.string().optional(),
});
const claimMetadata = defineJsonAnnotation(claimMetadataAnnotation, claimMetadataSchema);

export const volumeOriginSchema = claimMetadataSchema.extend({
  namespace: z.string(),
  claim: z.string(),
  storage: z.string().optional(),
  storageClass: z.string().optional(),
  accessModes: z.array(z.string()).optional(),
  reclaimPolicy: z.string().optional(),
  mountOptions: z.array(z.string()).optional(),
});
export type VolumeOrigin = z.infer<typeof volumeOriginSchema>;

/** Returns the data needed to recreate the volume's claim; undefined if the volume names no claim. */
export function buildVolumeOrigin({ metadata, spec }: PersistentVolume): VolumeOrigin | undefined {
  const { namespace, name } = spec.claimRef ?? {};
  if (namespace === undefined || name === undefined) return undefined;
  return {
    namespace,
    claim: name,
    storage: spec.capacity?.["storage"],
    storageClass: spec.storageClassName,
    accessModes: spec.accessModes && [...spec.accessModes],
    reclaimPolicy: spec.persistentVolumeReclaimPolicy,
    mountOptions: spec.mountOptions && [...spec.mountOptions],
    ...claimMetadata.read({ metadata }).value,
  };
}

/** Names the application of trashed data, if that is known. */
export function findApplicationOfOrigin(origin: VolumeOrigin | undefined): string | undefined {
  return origin && (findGroup(origin)?.name ?? origin.application);
}

/** Returns the annotation by which the volume's data names its application in the trash. */
export function noteApplication(volume: PersistentVolume, application: string): Record<string, string> {
  return claimMetadata.entry({ ...claimMetadata.read(volume).value, application });
}

/** The length limit for saved claim metadata, which the Node stores for each directory in the trash. */
const metadataLengthMax = 2_000;
const sourceLengthMax = 800;

/** Whether the annotation describes one binding or one manifest, and would be wrong on another claim. */
export function isBoundAnnotation(key: string): boolean {
  return (
    /^(pv|volume|volume\.beta|kubectl)\.kubernetes\.io\//.test(key) ||
    [holdAnnotation, holdPurposeAnnotation].includes(key)
  );
}

/** Builds the value of `claimMetadataAnnotation`, if there is any. Past the limit, long values are left out. */
export function serializeClaimMetadata(
  { metadata, spec }: PersistentVolumeClaim,
  volume?: PersistentVolume,
): string | undefined {
  const application = volume && claimMetadata.read(volume).value?.application;
  const labels = Object.entries(metadata.labels ?? {}).map((entry) => ({ entry, isLabel: true }));
  const annotations = Object.entries(metadata.annotations ?? {})
    .filter(([key]) => !isBoundAnnotation(key))
    .map((entry) => ({ entry, isLabel: false }));
  const lengthOf = ({ entry }: (typeof labels)[number]) => JSON.stringify(entry).length;
  let length = 0;
  const recorded = [...labels, ...annotations]
    .sort((one, other) => lengthOf(one) - lengthOf(other))
    .filter((each) => {
      length += lengthOf(each);
      return length <= metadataLengthMax;
    });
  const recordOf = (isLabel: boolean) =>
    Object.fromEntries(recorded.filter((each) => each.isLabel === isLabel).map(({ entry }) => entry));
  const { dataSource, dataSourceRef } = spec;
  const source = { dataSource, dataSourceRef };
  const keepsSource = (dataSource ?? dataSourceRef) !== undefined && JSON.stringify(source).length <= sourceLengthMax;
  if (recorded.length === 0 && !keepsSource && application === undefined) return undefined;
  const known = { labels: recordOf(true), annotations: recordOf(false), application };
  return claimMetadata.text({ ...known, ...(keepsSource && source) });
}
