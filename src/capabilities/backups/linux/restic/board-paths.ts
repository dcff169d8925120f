/** Resolves the paths of this board that are in backups, and replaces their content. */
import { chmod, chown, lstat, mkdir, readdir, readFile, realpath, rename } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { ignoreMissing } from "#lib/errors.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { mountsBelow, parseMountTable } from "#platform/host/volumes/mount-table.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import { BackupError } from "../../contract/backup-jobs.ts";

export interface ChosenPath {
  readonly path: string;
  /** The directory that the administrator has chosen. `path` is this, or lies below it. */
  readonly root: string;
}

export interface FoundPath {
  /** The path with symbolic links resolved. */
  readonly real: string;
  readonly type: "directory" | "mountPoint" | "file" | "missing";
  /** Identifies a directory by its creation time, if the file system records that. A recreated directory differs. */
  readonly origin?: string;
}

/** Resolves a path and finds its type. Throws `BackupError` for a symlink below `root`: a pod may have made it. */
export async function inspectPath({ path, root }: ChosenPath): Promise<FoundPath> {
  await boardMounts.requireAnswer(path);
  const expected = join(await resolveSymlinks(root), relative(root, path));
  const real = await resolveSymlinks(path);
  const found = await lstat(expected).catch(ignoreMissing);
  if (real !== expected || found?.isSymbolicLink() === true)
    throw new BackupError(
      "PathIsLink",
      `${path} leads through a link, which a pod may have made: if you made the symbolic link, add the path itself to spec.hostPaths`,
    );
  if (found === undefined) return { real, type: "missing" };
  if (found.isFile()) return { real, type: "file" };
  if (!found.isDirectory()) throw new BackupError("PathIsSpecial", `${path} is a socket or a device, and has no data`);
  const mounts = parseMountTable(await readFile("/proc/self/mountinfo", "utf8"));
  const [inner] = mountsBelow(real, mounts);
  if (inner !== undefined)
    throw new BackupError(
      "DiskInside",
      `another file system is mounted at ${inner.path}, within ${path}: give the pod a hostPath for each, or add the path to spec.exclude`,
    );
  const type = mounts.some((mount) => mount.path === real) ? "mountPoint" : "directory";
  return { real, type, ...(found.birthtimeMs > 0 && { origin: Math.round(found.birthtimeMs).toString(36) }) };
}

/** The directory that receives restored data, on the path's file system. It may hold files of an aborted restore. */
export function stagingDirectory({ real, type }: FoundPath): string {
  return join(type === "mountPoint" ? real : dirname(real), `.bramble-incoming-${basename(real)}`);
}

/** Removes the staging directory. This loses nothing, because the repository still has the fetched data. */
export function removeStagingDirectory(found: FoundPath): Promise<void> {
  return removeTree(stagingDirectory(found));
}

/** Replaces the path with `fetched`. Returns the old data's new path, whose name includes `mark`, or undefined. */
export async function replacePath(found: FoundPath, fetched: string, mark: number): Promise<string | undefined> {
  const { real, type } = found;
  if (type === "mountPoint") return replaceEntries(found, fetched, mark);
  // Even an empty directory is kept under another name, because a running pod may be about to write to it.
  const aside = type === "missing" ? undefined : await findUnusedPath(`${real}.aside-${mark}`);
  if (aside !== undefined) await rename(real, aside);
  await rename(fetched, real);
  await syncDirectory(dirname(real));
  return aside;
}

/** Moves the entries of a mount point, which itself cannot be renamed. No pod may use it meanwhile. */
async function replaceEntries(found: FoundPath, fetched: string, mark: number): Promise<string> {
  const { real } = found;
  const aside = await findUnusedPath(join(real, `.aside-${mark}`));
  await mkdir(aside, 0o700);
  const staying = [basename(aside), basename(stagingDirectory(found))];
  await moveEntries(real, aside, staying);
  await moveEntries(fetched, real, staying);
  const { uid, gid, mode } = await lstat(fetched);
  await chown(real, uid, gid);
  await chmod(real, mode);
  await syncDirectory(aside);
  await syncDirectory(real);
  return aside;
}

/** Moves all entries except `staying`. Names are handled as bytes, because they may not be UTF-8. */
async function moveEntries(from: string, to: string, staying: readonly string[]): Promise<void> {
  const joinPathBytes = (directory: string, name: Buffer) => Buffer.concat([Buffer.from(`${directory}/`), name]);
  for (const name of await readdir(from, "buffer")) {
    if (!staying.includes(name.toString())) await rename(joinPathBytes(from, name), joinPathBytes(to, name));
  }
}

/** Appends `-1` until no file has the path, so that a rename overwrites nothing. */
async function findUnusedPath(path: string): Promise<string> {
  return (await lstat(path).catch(ignoreMissing)) === undefined ? path : findUnusedPath(`${path}-1`);
}

/** Resolves the existing part of the path, and keeps the rest as written. */
async function resolveSymlinks(path: string): Promise<string> {
  return (await realpath(path).catch(ignoreMissing)) ?? join(await resolveSymlinks(dirname(path)), basename(path));
}
