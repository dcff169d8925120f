/** The directories of this board's own volumes, which outlive pods. */
import { access, rename, rm, statfs } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

/** The data directory in the paths of provisioned volumes. Boards may use another one. */
const provisionedBelow = "/var/lib/bramble/volumes/";

/** Prefix of a volume's content that is being replaced. Until the new one is in place, it is still the volume's. */
export const replacedPrefix = ".replaced-";

/** Prefix of a volume's content that is still arriving. */
export const incomingPrefix = ".incoming-";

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
  return isOnDisk && /^pvc-[0-9a-f-]{36}(-aside-[a-z0-9-]+)?$/.test(volume) ? path : undefined;
}

/** The path with that name beside `directory`, on the same file system. */
export function besides(directory: string, prefix: string): string {
  return join(dirname(directory), `${prefix}${basename(directory)}`);
}

/**
 * After an interrupted replacement: removes the old content if the new one is in place, or else brings it back. Call it
 * before the volume is used.
 */
export async function settleReplaced(directory: string): Promise<void> {
  const old = besides(directory, replacedPrefix);
  if (!(await isThere(old))) return;
  if (await isThere(directory)) await rm(old, { recursive: true, force: true });
  else await rename(old, directory);
}

/** Why so many bytes do not fit on the disk of `directory`; undefined if they do. */
export async function shortageOf(directory: string, bytes: number): Promise<string | undefined> {
  const { bavail, bsize } = await statfs(directory);
  const freeBytes = bavail * bsize;
  if (freeBytes >= bytes) return undefined;
  return `the volume needs ${megabytes(bytes)} MB, and this board has ${megabytes(freeBytes)} MB free: free some space`;
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(0);
}

export function isThere(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
