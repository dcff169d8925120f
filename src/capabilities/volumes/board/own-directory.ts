/** The directories of this board's own volumes, which outlive pods. */
import { basename, dirname, join } from "node:path";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { localProvisioner } from "#api/volume-names.ts";
import { ownDiskPath, provisionedName } from "../contract/directory-names.ts";
import type { VolumePlace } from "../contract/volume-access.ts";
import { provisionedByAnnotation } from "../contract/volume-names.ts";

/**
 * The directory of a volume that Bramble created, from its `spec.local.path`: a direct child of the volumes directory,
 * or on another disk a directory with the volume's own name. Undefined for all other paths, which are never replaced or
 * removed.
 */
export function resolveProvisionedPath({ volume, path }: VolumePlace, volumesDirectory: string): string | undefined {
  const name = path.startsWith(`${ownDiskPath}/`) ? path.slice(ownDiskPath.length + 1) : path;
  if (/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name)) return join(volumesDirectory, name);
  const isOnDisk = path.startsWith("/") && !path.split("/").includes("..") && basename(path) === volume;
  return isOnDisk && provisionedName.test(volume) ? path : undefined;
}

/** The directory of a volume that Bramble created; undefined for others. */
export function findProvisionedDirectory(
  { metadata, spec }: PersistentVolume,
  volumesDirectory: string,
): string | undefined {
  if (spec.local === undefined) return undefined;
  const own = resolveProvisionedPath({ volume: metadata.name, path: spec.local.path }, volumesDirectory);
  const isOnDisk = own === spec.local.path && dirname(own) !== volumesDirectory;
  return isOnDisk && metadata.annotations?.[provisionedByAnnotation] !== localProvisioner ? undefined : own;
}
