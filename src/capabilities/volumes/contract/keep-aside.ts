/** Creates a volume and a claim for data that a board has put aside, so that all tools for claims can read the data. */
import { ApiError } from "#api/api-error.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, localProvisioner, localVolumeFinalizer } from "#api/volume-names.ts";
import { type FormerBoard, oldDataName } from "./copy-plan.ts";
import { asideOfAnnotation, provisionedByAnnotation } from "./volume-names.ts";

/** Maximum length of the claim's name as a prefix. It leaves space to append the board's name. */
const claimNameLengthMax = 160;

/** The method of the API client that creates an object. */
interface Creator {
  create<T extends ApiObject>(resource: Resource<T>, object: T, signal: AbortSignal): Promise<T>;
}

/** Creates the volume and the claim unless they exist. Returns where the data is, for messages. */
export async function createClaimForAsideData(
  client: Creator,
  of: PersistentVolume,
  former: FormerBoard,
  signal: AbortSignal,
): Promise<string> {
  const { volume, claim } = buildAsideVolumeAndClaim(of, former);
  await client.create(persistentVolumeResource, volume, signal).catch((error: unknown) => {
    if (!isAlreadyExists(error)) throw error;
  });
  let place = `the claim ${claim.metadata.name}`;
  await client.create(persistentVolumeClaimResource, claim, signal).catch((error: unknown) => {
    if (isAlreadyExists(error)) return;
    // Tolerate a refused claim: a quota may forbid it, or its namespace may be gone.
    if (!(error instanceof ApiError) || ![403, 404, 422].includes(error.code)) throw error;
    place = `the volume ${volume.metadata.name}, whose claim was refused: ${error.message}`;
  });
  return place;
}

function isAlreadyExists(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "AlreadyExists";
}

function buildAsideVolumeAndClaim(
  { metadata, spec }: PersistentVolume,
  former: FormerBoard,
): { readonly volume: PersistentVolume; readonly claim: PersistentVolumeClaim } {
  const { capacity = {}, accessModes = [], volumeMode, persistentVolumeReclaimPolicy } = spec;
  const { name: claimName = metadata.name, namespace = "default" } = spec.claimRef ?? {};
  const name = oldDataName(metadata.name, former);
  const claimRef = {
    name: oldDataName(claimName.slice(0, claimNameLengthMax).replace(/[.-]+$/, ""), former),
    namespace,
  };
  return {
    volume: {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: {
        name,
        labels: { [boardLabel]: former.board },
        annotations: { [provisionedByAnnotation]: localProvisioner },
        finalizers: [localVolumeFinalizer],
      },
      spec: {
        capacity,
        accessModes,
        volumeMode,
        persistentVolumeReclaimPolicy,
        claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", ...claimRef },
        local: { path: oldDataName(spec.local?.path ?? metadata.name, former) },
        nodeAffinity: nodeAffinityForBoard(former.board),
      },
      status: {},
    },
    claim: {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...claimRef, annotations: { [asideOfAnnotation]: claimName } },
      spec: { accessModes, volumeMode, storageClassName: "", volumeName: name, resources: { requests: capacity } },
      status: {},
    },
  };
}
