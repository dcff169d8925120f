/**
 * Opens the `subPath` of a mount safely, so that no process in the volume can redirect it to the outside. Each name is
 * opened relative to the directory before it, and none may be a symbolic link.
 */
import { constants } from "node:fs";
import { chmod, type FileHandle, mkdir, open, readdir, realpath, unlink } from "node:fs/promises";
import { join, relative } from "node:path";
import { ignoreCodes, ignoreMissing, ignoreMissingPath } from "#lib/errors.ts";
import { configError } from "../pod/step-error.ts";
import { descriptorPath, openWithoutFollowing, pathOnly } from "./held-path.ts";

/** Mode bits that new directories take from their volume: the permissions and the setgid bit. */
const inheritedMode = 0o2777;

/**
 * Creates missing directories with the mode of the volume. The caller closes the returned descriptor, which cannot be
 * used for reading. Throws `StepError` (`CreateContainerConfigError`) if `subPath` leads out of the volume, or is
 * changed at the same time.
 */
export async function openSubPath(volume: string, subPath: string): Promise<FileHandle> {
  const root = await realpath(volume);
  const names = await resolveSubPathNames(root, subPath);
  let held = await open(root, pathOnly | constants.O_NOFOLLOW | constants.O_DIRECTORY);
  try {
    const mode = (await held.stat()).mode & inheritedMode;
    for (const name of names) {
      const next = await openOrCreateEntry(held, name, mode, subPath);
      await held.close();
      held = next;
    }
    return held;
  } catch (thrown) {
    await held.close();
    throw thrown;
  }
}

/** The names in `subPath`; empty for the volume itself. Throws `StepError` if one of them is `..`. */
export function subPathNames(subPath: string): readonly string[] {
  const names = subPath.split("/").filter((name) => name !== "" && name !== ".");
  if (subPath.startsWith("/") || names.includes("..")) throw outsideVolumeError(subPath);
  return names;
}

/**
 * The names from `root` to `subPath` after following links. Missing parts stay as written. The result may be outdated
 * when it is opened, so this function only finds the path and protects nothing.
 */
async function resolveSubPathNames(root: string, subPath: string): Promise<readonly string[]> {
  const names = subPathNames(subPath);
  for (let found = names.length; found > 0; found -= 1) {
    const path = await realpath(join(root, ...names.slice(0, found))).catch(ignoreMissingPath);
    if (path === undefined) continue;
    const within = relative(root, path).split("/");
    if (within[0] === "..") throw outsideVolumeError(subPath);
    return [...within.filter((name) => name !== ""), ...names.slice(found)];
  }
  return names;
}

async function openOrCreateEntry(parent: FileHandle, name: string, mode: number, subPath: string): Promise<FileHandle> {
  if (!(await parent.stat()).isDirectory()) {
    throw configError(`subPath ${JSON.stringify(subPath)}: the parent of ${JSON.stringify(name)} is not a directory`);
  }
  const path = `${descriptorPath(parent)}/${name}`;
  const found = await openWithoutFollowing(path).catch(ignoreMissing);
  const isMade = found === undefined && (await makeDirectory(path));
  const handle = found ?? (await openWithoutFollowing(path));
  try {
    if ((await handle.stat()).isSymbolicLink()) throw outsideVolumeError(subPath);
    if (isMade && (await isNewEmptyDirectory(handle))) await chmod(descriptorPath(handle), mode);
    return handle;
  } catch (thrown) {
    await handle.close();
    throw thrown;
  }
}

/** Creates a directory. Returns false if the name already exists. */
async function makeDirectory(path: string): Promise<boolean> {
  // Only the owner has access at first. The volume's mode is set later, because the umask would change it here.
  const made = await mkdir(path, { mode: 0o700 }).then(() => true, ignoreCodes("EEXIST"));
  return made === true;
}

/** Whether this is still the new, empty directory. Another one may have been moved here, and must not be opened up. */
async function isNewEmptyDirectory(handle: FileHandle): Promise<boolean> {
  const { uid, mode } = await handle.stat();
  const path = descriptorPath(handle);
  if ((mode & 0o777) !== 0o700 || (await readdir(path).catch(() => undefined))?.length !== 0) return false;
  return uid === process.geteuid?.() || uid === (await findOwnerOfNewFiles(path));
}

/** The user who gets the files that this process creates here, if it may. An NFS server gives root's to another user. */
async function findOwnerOfNewFiles(directory: string): Promise<number | undefined> {
  const path = `${directory}/.bramble-owner`;
  const file = await open(path, "wx", 0o600).catch(ignoreCodes("EACCES", "EEXIST"));
  if (file === undefined) return undefined;
  try {
    return (await file.stat()).uid;
  } finally {
    await file.close();
    await unlink(path).catch(ignoreMissing);
  }
}

function outsideVolumeError(subPath: string) {
  return configError(`subPath ${JSON.stringify(subPath)} must stay within its volume, including the targets of links`);
}
