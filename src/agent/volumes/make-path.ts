/**
 * Creates directories and files with exactly the given modes. `mkdir` and `open` apply the process's umask, and that of
 * the service excludes everybody but root, including a container's user.
 */
import { chmod, mkdir, open, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasErrorCode } from "#lib/errors.ts";

/**
 * Like a recursive `mkdir`, with the umask; resolves with the topmost directory that it created. Node's version wrongly
 * reports ENOENT when the disk is read-only or full.
 */
export async function makeDirectories(path: string, mode = 0o777): Promise<string | undefined> {
  try {
    return await makeIfMissing(path, mode);
  } catch (thrown) {
    if (!hasErrorCode(thrown, "ENOENT") || dirname(path) === path) throw thrown;
    const first = await makeDirectories(dirname(path), mode);
    const last = await makeIfMissing(path, mode);
    return first ?? last;
  }
}

async function makeIfMissing(path: string, mode: number): Promise<string | undefined> {
  try {
    await mkdir(path, { mode });
    return path;
  } catch (thrown) {
    if ((await stat(path).catch(() => undefined))?.isDirectory() === true) return undefined;
    throw thrown;
  }
}

/**
 * Creates the missing parts of `path`, each with `mode`. Existing ones stay unchanged. Resolves with whether anything
 * was created.
 */
export async function makeDirectory(path: string, mode: number): Promise<boolean> {
  const first = await makeDirectories(path, mode);
  if (first === undefined) return false;
  for (let made = path; made.length >= first.length; made = dirname(made)) await chmod(made, mode);
  return true;
}

/** Creates an empty file unless there is one. */
export async function makeFile(path: string, mode: number): Promise<void> {
  await using file = await open(path, "a", mode);
  if ((await file.stat()).size === 0) await file.chmod(mode);
}

/** The sibling path of `directory` whose name has `prefix` added. It is on the same file system. */
export function siblingPath(directory: string, prefix: string): string {
  return join(dirname(directory), `${prefix}${basename(directory)}`);
}
