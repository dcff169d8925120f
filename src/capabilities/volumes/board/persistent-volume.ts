/**
 * PersistentVolumes on the board: directories that Bramble creates, which outlive pods, paths that a person has
 * prepared, and directories of NFS servers.
 */

import { realpath, stat } from "node:fs/promises";
import { StepError } from "#agent/pod/step-error.ts";
import type { Mounts } from "#agent/ports/files.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { ClaimVolume } from "#agent/volumes/claim-driver.ts";
import { prepareHostPath, requireResponsive } from "#agent/volumes/host-path.ts";
import { mountNfsVolume } from "#agent/volumes/nfs-volume.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { findClaimOwnerProblem, type PodClaim } from "#api/pod-claims.ts";
import { matchesNodeSelector } from "#api/rules/scheduling/node-selector.ts";
import { isTiedByUse, usesEachBoard } from "#api/rules/volumes/host-path-boards.ts";
import { boardsWithData } from "#api/rules/volumes/reclaiming.ts";
import { explainUnboundClaim, volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { messageOf } from "#lib/errors.ts";
import { explainUnusableVolume, getCopyPlan } from "../contract/copy-plan.ts";
import { cloneOfAnnotation } from "../contract/volume-names.ts";
import type { CloneOrigins } from "./clone-volume.ts";
import { findProvisionedDirectory } from "./own-directory.ts";
import type { VolumeDirectories } from "./volume-directories.ts";

/**
 * Returns the PersistentVolume bound to a pod's claim. Throws `StepError` (`FailedMount`) if it is not usable.
 * `findSiteSource` returns the standby that has taken a volume over.
 */
export function requireBoundVolume(
  pod: Pod,
  podClaim: PodClaim,
  slice: SliceView,
  findSiteSource?: (volume: PersistentVolume) => string | undefined,
): PersistentVolume {
  const { name: claimName } = podClaim;
  const namespace = pod.metadata.namespace ?? "";
  const claim = slice.claim(namespace, claimName);
  if (claim === undefined) throw failedMountError(`persistentvolumeclaim "${claimName}" not found`);
  const foreign = findClaimOwnerProblem(pod, podClaim, claim);
  if (foreign !== undefined) throw failedMountError(foreign);
  const hold = claim.metadata.annotations?.[holdAnnotation];
  if (hold !== undefined) throw failedMountError(`persistentvolumeclaim "${claimName}" is being copied (${hold})`);
  const { volumeName } = claim.spec;
  // A temporary error: the claim is bound when its pod is scheduled, so the binding arrives soon after the pod.
  if (volumeName === undefined)
    throw new StepError("FailedMount", `persistentvolumeclaim "${claimName}" is not bound yet`, {
      isPassing: true,
      needs: { unboundClaim: claimName },
    });
  const volume = slice.persistentVolume(volumeName);
  if (volume === undefined)
    throw failedMountError(`persistentvolume "${volumeName}" of claim "${claimName}" not found`);
  if (volumeOfClaim(claim, () => volume) === undefined) throw failedMountError(explainUnboundClaim(claim, volume));
  const withheld = explainUnusableVolume(volume, pod.spec.nodeName, findSiteSource?.(volume));
  if (withheld !== undefined)
    throw new StepError("FailedMount", `the volume of persistentvolumeclaim "${claimName}" ${withheld}`, {
      isPassing: true,
    });
  return volume;
}

export interface PersistentVolumeContext {
  readonly mounts: Mounts;
  readonly directories: VolumeDirectories;
  /** Finds the source volumes of clones. If absent, cloning fails. */
  readonly origins?: CloneOrigins;
  /** Ends a clone that is in progress. */
  readonly signal?: AbortSignal | undefined;
}

export function toClaimVolume(
  volume: PersistentVolume,
  pod: Pod,
  slice: SliceView,
  context: PersistentVolumeContext,
): ClaimVolume {
  const { volumesDirectory } = context.directories;
  return {
    spec: volume.spec,
    isDevice: isRawBlockVolume(volume, volumesDirectory),
    ownDirectory: findProvisionedDirectory(volume, volumesDirectory),
    async prepare(place, signal) {
      await requireVolumeHere(volume, pod, slice, context);
      return preparePersistentVolume(volume, place, { ...context, signal });
    },
    findDevice: () => findDevice(volume),
  };
}

/**
 * Throws `StepError` (`FailedMount`) for another board's volume, which would get a second directory here. A second
 * directory that exists already stays usable, because it has its pod's data.
 */
async function requireVolumeHere(
  volume: PersistentVolume,
  pod: Pod,
  slice: SliceView,
  { directories, mounts }: PersistentVolumeContext,
): Promise<void> {
  const { local, hostPath, claimRef } = volume.spec;
  const path = findProvisionedDirectory(volume, directories.volumesDirectory) ?? (local ?? hostPath)?.path;
  const owner = describeOtherOwner(volume, pod, slice);
  if (path === undefined || owner === undefined) return;
  await requireResponsive(path, mounts);
  if (await pathExists(path)) return;
  throw failedMountError(
    `the volume of persistentvolumeclaim "${claimRef?.name}" is on ${owner}: run the pod there, or give it a claim of its own`,
  );
}

function describeOtherOwner(volume: PersistentVolume, pod: Pod, slice: SliceView): string | undefined {
  const board = pod.spec.nodeName ?? "";
  // `explainUnusableVolume` checks a volume with copies, which a standby may have taken over.
  if (getCopyPlan(volume) !== undefined) return undefined;
  const owner = volume.metadata.labels?.[boardLabel];
  if (owner !== undefined) return owner === board ? undefined : `the board ${owner}`;
  const used = isTiedByUse(volume) && !usesEachBoard(pod) ? (boardsWithData(volume) ?? []) : [];
  if (used.length > 0 && !used.includes(board)) return `the board ${used.join(" and ")}`;
  const required = volume.spec.nodeAffinity?.required;
  const node = slice.node(board);
  if (required === undefined || node === undefined || matchesNodeSelector(required, node)) return undefined;
  return `the board that the nodeAffinity of persistentvolume "${volume.metadata.name}" names`;
}

/**
 * Returns the volume's path on the board. Bramble's own directories are created on first use. `place` is the pod's own
 * mount point for remote volumes and for volumes with mount options.
 */
export async function preparePersistentVolume(
  volume: PersistentVolume,
  place: string,
  context: PersistentVolumeContext,
): Promise<string> {
  const { mounts } = context;
  const { volumesDirectory } = context.directories;
  const { local, hostPath, nfs, mountOptions = [] } = volume.spec;
  if (isRawBlockVolume(volume, volumesDirectory)) return findDevice(volume);
  if (nfs !== undefined) return mountNfsVolume(nfs, mountOptions, place, mounts);
  if (local !== undefined) {
    const own = findProvisionedDirectory(volume, volumesDirectory);
    const path = own ?? local.path;
    if (own === undefined) {
      await requireResponsive(path, mounts);
      if (await isBlockDevice(path)) {
        await mounts
          .mountDevice(path, place, { type: local.fsType, options: mountOptions })
          .catch((thrown: unknown) => {
            throw failedMountError(`cannot mount ${path}: ${messageOf(thrown)}`, thrown);
          });
        return place;
      }
      await prepareHostPath(path, "Directory", mounts, "local volume");
    } else await prepareOwnDirectory(volume, own, context);
    if (mountOptions.length === 0) return path;
    await mounts.mountWithOptions(path, place, mountOptions).catch((thrown: unknown) => {
      throw failedMountError(`cannot mount with the options ${mountOptions.join(",")}: ${messageOf(thrown)}`, thrown);
    });
    return place;
  }
  const { name } = volume.metadata;
  if (hostPath === undefined)
    throw failedMountError(`persistentvolume "${name}": only the types local, hostPath and nfs are supported`);
  await prepareHostPath(hostPath.path, hostPath.type, mounts);
  return hostPath.path;
}

/**
 * Whether containers get the volume as a raw block device. False for the directories that Bramble has created, also
 * for claims with `volumeMode: Block`.
 */
function isRawBlockVolume(volume: PersistentVolume, volumesDirectory: string): boolean {
  return volume.spec.volumeMode === "Block" && findProvisionedDirectory(volume, volumesDirectory) === undefined;
}

/** The path of the device that a volume with `volumeMode: Block` names. Throws `StepError` (`FailedMount`). */
async function findDevice({ metadata, spec }: PersistentVolume): Promise<string> {
  const failed = `persistentvolume "${metadata.name}" has volumeMode Block`;
  if (spec.local === undefined) throw failedMountError(`${failed}, which only the type local can have`);
  const { path } = spec.local;
  const found = await realpath(path).catch(() => undefined);
  if (found === undefined) throw failedMountError(`${failed}, but ${path} does not exist on this board`);
  if (!(await isBlockDevice(found))) throw failedMountError(`${failed}, but ${path} is no block device on this board`);
  return found;
}

async function isBlockDevice(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isBlockDevice(),
    () => false,
  );
}

/** Creates the directory for the volume's first pod, and never again. */
async function prepareOwnDirectory(
  volume: PersistentVolume,
  directory: string,
  { directories, origins, signal }: PersistentVolumeContext,
): Promise<void> {
  let state = await directories.readState(volume, directory).catch((thrown: unknown) => {
    throw failedMountError(messageOf(thrown), thrown);
  });
  const origin = volume.metadata.annotations?.[cloneOfAnnotation];
  if (state === "new" && origin !== undefined) {
    if (origins === undefined) throw failedMountError("this board cannot copy volumes");
    const { cloneVolumeOnce } = await import("./clone-volume.ts");
    await cloneVolumeOnce(directory, origin, { ...origins, directories }, signal ?? new AbortController().signal);
  }
  if (state === "new") state = await directories.create(volume, directory);
  if (state === "ordered")
    throw new StepError("FailedMount", `${directory} is still waiting for its data`, { isPassing: true });
  if (state === "missing")
    throw failedMountError(
      `${directory} is missing (DataMissing), and the pod does not begin with an empty volume: see the claim's conditions`,
    );
}
