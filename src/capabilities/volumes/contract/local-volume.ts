/** Creates the volume for a claim: a directory on one board. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, localProvisioner, localVolumeFinalizer } from "#api/volume-names.ts";
import { ownValue } from "#lib/own-value.ts";
import { cloneOfAnnotation, provisionedByAnnotation } from "./volume-names.ts";

/** A StorageClass parameter: an existing directory on another disk of the boards, such as `/mnt/ssd/volumes`. */
const diskParameter = "path";

/** Returns why no volume can be created for the class; undefined if the class is valid. */
export function findStorageClassProblem({ metadata, parameters }: StorageClass): string | undefined {
  const disk = ownValue(parameters, diskParameter);
  const isPlain = disk === undefined || (disk.startsWith("/") && !disk.split("/").includes(".."));
  return isPlain
    ? undefined
    : `storage class "${metadata.name}": the parameter ${diskParameter} must be an absolute path without ".."`;
}

/** The name of the volume that is created for a claim. It contains the claim's uid, so a claim never gets two. */
export function provisionedVolumeName({ metadata }: PersistentVolumeClaim): string {
  return `pvc-${metadata.uid ?? ""}`;
}

/**
 * Builds the PersistentVolume for a claim.
 * `spec.local.path` is relative to the board's volumes directory, or in `disk`: by default, where the class says.
 */
export function buildLocalVolume(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  board: string,
  /** For a clone, the name of the original volume. */
  cloneOf: string | undefined,
  disk = ownValue(storageClass.parameters, diskParameter),
): PersistentVolume {
  const { name, namespace, uid } = claim.metadata;
  const volumeName = provisionedVolumeName(claim);
  const storage = ownValue(claim.spec.resources.requests, "storage");
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeName,
      labels: { [boardLabel]: board },
      annotations: {
        [provisionedByAnnotation]: localProvisioner,
        ...(cloneOf !== undefined && { [cloneOfAnnotation]: cloneOf }),
      },
      finalizers: [localVolumeFinalizer],
    },
    spec: {
      ...(storage !== undefined && { capacity: { storage } }),
      accessModes: claim.spec.accessModes ?? ["ReadWriteOnce"],
      claimRef: {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        name,
        ...(namespace && { namespace }),
        ...(uid && { uid }),
      },
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
      ...(storageClass.mountOptions !== undefined && { mountOptions: storageClass.mountOptions }),
      storageClassName: storageClass.metadata.name,
      volumeMode: claim.spec.volumeMode,
      local: { path: disk === undefined ? volumeName : `${disk.replace(/\/+$/, "")}/${volumeName}` },
      nodeAffinity: nodeAffinityForBoard(board),
    },
    status: {},
  };
}
