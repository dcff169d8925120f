/**
 * PersistentVolumes on the board: directories that Bramble creates, which outlive pods, paths that a person has
 * prepared, and directories of NFS servers.
 */

import { realpath, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { Volume } from "../../api/kinds/volume.ts";
import { foreignClaim, type PodClaim } from "../../api/pod-claims.ts";
import { copyPlanOf, whyWithheld } from "../../api/rules/volumes/copy-plan.ts";
import { notServedText, volumeOfClaim } from "../../api/rules/volumes/volume-of-claim.ts";
import {
  copyingAnnotation,
  copyOfAnnotation,
  localProvisioner,
  provisionedByAnnotation,
} from "../../api/volume-names.ts";
import { messageOf } from "../../lib/errors.ts";
import { StepError } from "../pod/step-error.ts";
import type { Mounts } from "../ports.ts";
import type { SliceView } from "../slice/slice-view.ts";
import { type CopyOrigins, copyVolumeOnce } from "./copied-volume.ts";
import { prepareHostPath, requireAnswer } from "./host-path.ts";
import { makeDirectory } from "./make-path.ts";
import { isThere, ownPath, settleReplaced } from "./own-directory.ts";
import { failedMount } from "./volume-files.ts";

/** The claim's volume. Throws `StepError` (`FailedMount`) while there is none. */
export function boundVolume(pod: Pod, podClaim: PodClaim, slice: SliceView): PersistentVolume {
  const { name: claimName } = podClaim;
  const namespace = pod.metadata.namespace ?? "";
  const claim = slice.claim(namespace, claimName);
  if (claim === undefined) throw failedMount(`persistentvolumeclaim "${claimName}" not found`);
  const foreign = foreignClaim(pod, podClaim, claim);
  if (foreign !== undefined) throw failedMount(foreign);
  const copying = claim.metadata.annotations?.[copyingAnnotation];
  if (copying !== undefined) throw failedMount(`persistentvolumeclaim "${claimName}" is being copied (${copying})`);
  const { volumeName } = claim.spec;
  // A claim gets its volume once its first pod has a node, and both then reach the board at about the same time.
  if (volumeName === undefined)
    throw new StepError("FailedMount", `persistentvolumeclaim "${claimName}" is not bound yet`, { isPassing: true });
  const volume = slice.persistentVolume(volumeName);
  if (volume === undefined) throw failedMount(`persistentvolume "${volumeName}" of claim "${claimName}" not found`);
  if (volumeOfClaim(claim, () => volume) === undefined) throw failedMount(notServedText(claim, volume));
  const withheld = whyWithheld(volume, pod.spec.nodeName);
  if (withheld !== undefined)
    throw new StepError("FailedMount", `the volume of persistentvolumeclaim "${claimName}" ${withheld}`, {
      isPassing: true,
    });
  return volume;
}

export interface PersistentVolumeContext {
  readonly mounts: Mounts;
  /** `<data directory>/volumes` */
  readonly volumesDirectory: string;
  /** Without it, volumes that copy others are refused. */
  readonly origins?: CopyOrigins;
  /** Ends a copy that is in progress. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the path of the volume on the board. Bramble's own directories are created on first use. `place` is a path for
 * the pod alone, where volumes with mount options and those of other machines are mounted.
 */
export async function preparePersistentVolume(
  volume: PersistentVolume,
  place: string,
  { mounts, volumesDirectory, origins, signal }: PersistentVolumeContext,
): Promise<string> {
  const { local, hostPath, nfs, mountOptions = [] } = volume.spec;
  if (isDevice(volume, volumesDirectory)) return findDevice(volume);
  if (nfs !== undefined) return mountNfsVolume(nfs, mountOptions, place, mounts);
  if (local !== undefined) {
    const own = ownDirectory(volume, volumesDirectory);
    const path = own ?? local.path;
    if (own === undefined) {
      await requireAnswer(path, mounts);
      if (await isBlockDevice(path)) {
        await mounts
          .mountDevice(path, place, { type: local.fsType, options: mountOptions })
          .catch((thrown: unknown) => {
            throw failedMount(`cannot mount ${path}: ${messageOf(thrown)}`, thrown);
          });
        return place;
      }
      await prepareHostPath(path, "Directory", mounts, "local volume");
    } else {
      if (dirname(own) === volumesDirectory) await makeDirectory(volumesDirectory, 0o700);
      else await requireDisk(dirname(own), mounts);
      await settleReplaced(own);
      if (copyPlanOf(volume)?.wasCopied === true && !(await isThere(own)))
        throw failedMount(
          `${own} is missing, and the pod does not begin with an empty volume: see the claim's conditions`,
        );
      const origin = volume.metadata.annotations?.[copyOfAnnotation];
      if (origin !== undefined) {
        if (origins === undefined) throw failedMount("this board cannot copy volumes");
        await copyVolumeOnce(own, origin, origins, signal ?? new AbortController().signal);
      }
      await makeDirectory(own, 0o777);
    }
    if (mountOptions.length === 0) return path;
    await mounts.mountWithOptions(path, place, mountOptions).catch((thrown: unknown) => {
      throw failedMount(`cannot mount with the options ${mountOptions.join(",")}: ${messageOf(thrown)}`, thrown);
    });
    return place;
  }
  const { name } = volume.metadata;
  if (hostPath === undefined)
    throw failedMount(`persistentvolume "${name}": only the types local, hostPath and nfs are supported`);
  await prepareHostPath(hostPath.path, hostPath.type, mounts);
  return hostPath.path;
}

/**
 * Whether containers get the volume as a device. For claims with `volumeMode: Block`, earlier releases created directories,
 * which pods mount.
 */
export function isDevice(volume: PersistentVolume, volumesDirectory: string): boolean {
  return volume.spec.volumeMode === "Block" && ownDirectory(volume, volumesDirectory) === undefined;
}

/** The path of the device that a volume with `volumeMode: Block` names. Throws `StepError` (`FailedMount`). */
export async function findDevice({ metadata, spec }: PersistentVolume): Promise<string> {
  const failed = `persistentvolume "${metadata.name}" has volumeMode Block`;
  if (spec.local === undefined) throw failedMount(`${failed}, which only the type local can have`);
  const { path } = spec.local;
  const found = await realpath(path).catch(() => undefined);
  if (found === undefined) throw failedMount(`${failed}, but ${path} does not exist on this board`);
  if (!(await isBlockDevice(found))) throw failedMount(`${failed}, but ${path} is no block device on this board`);
  return found;
}

async function isBlockDevice(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isBlockDevice(),
    () => false,
  );
}

/** Mounts a directory of an NFS server at `place` and returns that. */
export async function mountNfsVolume(
  { server, path, readOnly }: NonNullable<Volume["nfs"]>,
  options: readonly string[],
  place: string,
  mounts: Mounts,
): Promise<string> {
  try {
    await mounts.mountNfs(place, { server, path, options: [...(readOnly === true ? ["ro"] : []), ...options] });
  } catch (thrown) {
    throw failedMount(messageOf(thrown), thrown);
  }
  return place;
}

/** Removes the directory of a volume that is being deleted. Returns false if Bramble did not create it. */
export async function removePersistentVolume(
  volume: PersistentVolume,
  { mounts, volumesDirectory }: { readonly mounts: Mounts; readonly volumesDirectory: string },
): Promise<boolean> {
  const own = ownDirectory(volume, volumesDirectory);
  if (own === undefined) return false;
  if (dirname(own) !== volumesDirectory) await mounts.requireAnswer(dirname(own));
  await rm(own, { recursive: true, force: true });
  return true;
}

/** The directory of a volume that Bramble created; undefined for others. */
export function ownDirectory({ metadata, spec }: PersistentVolume, volumesDirectory: string): string | undefined {
  if (spec.local === undefined) return undefined;
  const own = ownPath({ volume: metadata.name, path: spec.local.path }, volumesDirectory);
  const isOnDisk = own === spec.local.path && dirname(own) !== volumesDirectory;
  return isOnDisk && metadata.annotations?.[provisionedByAnnotation] !== localProvisioner ? undefined : own;
}

/** Without its disk, the volume would begin empty, on the disk below the mount point. */
async function requireDisk(directory: string, mounts: Mounts): Promise<void> {
  await requireAnswer(directory, mounts);
  if (await isThere(directory)) return;
  throw failedMount(`${directory} does not exist on this board: mount the disk, or create the directory on it`);
}
