/** The directories of this board's own volumes, which outlive pods. */
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import { localProvisioner, provisionedByAnnotation } from "../../api/volume-names.ts";
import { hasErrorCode } from "../../lib/errors.ts";

/** The data directory in the paths of provisioned volumes. Boards may use another one. */
const provisionedBelow = "/var/lib/bramble/volumes/";

/** Prefix of a volume's content that is being replaced. Until the new one is in place, it is still the volume's. */
export const replacedPrefix = ".replaced-";

/** Prefix of a volume's content that is still arriving. */
export const incomingPrefix = ".incoming-";

/** Prefix of the directory in which a board keeps its copy of a volume. */
export const copyPrefix = ".copy-";

/** The trash, in each directory of volumes. */
export const trashName = ".trash";

/** The names that Bramble gives to volumes, also to those of data that was put aside. */
export const provisionedName = /^pvc-[0-9a-f-]{36}(-aside-[a-z0-9-]+)?$/;

/**
 * The directory of a volume that Bramble created, from its `spec.local.path`: a direct child of the volumes directory, or
 * on another disk a directory with the volume's own name. Undefined for all other paths, which are never replaced or
 * removed.
 */
export function ownPath(
  { volume, path }: { readonly volume: string; readonly path: string },
  volumesDirectory: string,
): string | undefined {
  const name = path.startsWith(provisionedBelow) ? path.slice(provisionedBelow.length) : path;
  if (/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name)) return join(volumesDirectory, name);
  const isOnDisk = path.startsWith("/") && !path.split("/").includes("..") && basename(path) === volume;
  return isOnDisk && provisionedName.test(volume) ? path : undefined;
}

/** The directory of a volume that Bramble created; undefined for others. */
export function ownDirectory({ metadata, spec }: PersistentVolume, volumesDirectory: string): string | undefined {
  if (spec.local === undefined) return undefined;
  const own = ownPath({ volume: metadata.name, path: spec.local.path }, volumesDirectory);
  const isOnDisk = own === spec.local.path && dirname(own) !== volumesDirectory;
  return isOnDisk && metadata.annotations?.[provisionedByAnnotation] !== localProvisioner ? undefined : own;
}

/** The path with that name beside `directory`, on the same file system. */
export function besides(directory: string, prefix: string): string {
  return join(dirname(directory), `${prefix}${basename(directory)}`);
}

/** A disk that cannot be read is an error, and never a reason to think that data is gone. */
export function isThere(path: string): Promise<boolean> {
  return stat(path).then(() => true, unlessAbsent(false));
}

/** None for a directory that does not exist. Rejects for one that cannot be read. */
export function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch(unlessAbsent([]));
}

function unlessAbsent<T>(answer: T): (thrown: unknown) => T {
  return (thrown) => {
    if (hasErrorCode(thrown, "ENOENT") || hasErrorCode(thrown, "ENOTDIR")) return answer;
    throw thrown;
  };
}
