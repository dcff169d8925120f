/**
 * Replaces a set of files atomically: readers see either all old ones or all new ones. Each set has its own directory,
 * and renaming replaces the symbolic link `..data` that points to it.
 */
import {
  chmod,
  chown,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { messageOf } from "#lib/errors.ts";
import { makeDirectory } from "./make-path.ts";
import type { VolumeFiles } from "./volume-files.ts";

const current = "..data";
/** Everybody who may read a file must be able to enter the directory. */
const directoryMode = 0o755;

/** Writes nothing if `directory` already holds exactly `files`. `group` becomes the owning group if it is given. */
export async function publishFiles(directory: string, files: VolumeFiles, group: number | undefined): Promise<void> {
  const before = await readlink(join(directory, current)).catch(() => undefined);
  if (before !== undefined && (await hasSameFiles(join(directory, before), files, group))) return;
  const next = await mkdtemp(join(directory, "..set-"));
  try {
    await writeFileSet(next, files, group);
  } catch (thrown) {
    await rm(next, { recursive: true, force: true });
    // Hides the random name, or each attempt would change the pod's status and cause a write on the voters.
    throw new Error(messageOf(thrown).replaceAll(next, directory), { cause: thrown });
  }
  const link = join(directory, "..data-next");
  await rm(link, { force: true });
  await symlink(next.slice(directory.length + 1), link);
  await rename(link, join(directory, current));
  await updateTopLevelLinks(directory, files);
  if (before !== undefined) await rm(join(directory, before), { recursive: true, force: true });
}

async function writeFileSet(directory: string, files: VolumeFiles, group: number | undefined): Promise<void> {
  await chmod(directory, directoryMode);
  for (const [path, { bytes, mode, user }] of files) {
    const file = join(directory, path);
    await makeDirectory(dirname(file), directoryMode);
    await writeFile(file, bytes);
    if ((user ?? group) !== undefined) await chown(file, user ?? 0, group ?? 0);
    // Sets the mode last, because it may forbid writing, and `writeFile` would apply the umask.
    await chmod(file, withGroupReadBits(mode, group));
  }
}

/** The text of a file as it was last published; undefined if there is none, or if `path` leads out of the volume. */
export async function readPublished(directory: string, path: string): Promise<string | undefined> {
  if (path.split("/").includes("..")) return undefined;
  return readFile(join(directory, current, path), "utf8").catch(() => undefined);
}

/** Creates and removes the top-level links. They point through `..data`, so they stay valid when the content changes. */
async function updateTopLevelLinks(directory: string, files: VolumeFiles): Promise<void> {
  const wanted = new Set(Array.from(files.keys(), (path) => path.split("/")[0] ?? path));
  const present = new Set((await readdir(directory)).filter((name) => !name.startsWith("..")));
  for (const name of wanted) if (!present.has(name)) await symlink(join(current, name), join(directory, name));
  for (const name of present) if (!wanted.has(name)) await rm(join(directory, name), { recursive: true, force: true });
}

async function hasSameFiles(directory: string, files: VolumeFiles, group: number | undefined): Promise<boolean> {
  const found = await readdir(directory, { recursive: true, withFileTypes: true }).catch(() => []);
  if (found.filter((entry) => entry.isFile()).length !== files.size) return false;
  for (const { parentPath, name } of found.filter((entry) => entry.isDirectory())) {
    if (((await stat(join(parentPath, name))).mode & 0o777) !== directoryMode) return false;
  }
  for (const [path, { bytes, mode, user }] of files) {
    const file = join(directory, path);
    const held = await readFile(file).catch(() => undefined);
    if (held === undefined || !held.equals(bytes)) return false;
    const { mode: heldMode, uid, gid } = await stat(file);
    if ((heldMode & 0o7777) !== withGroupReadBits(mode, group)) return false;
    if ((user !== undefined && uid !== user) || (group !== undefined && gid !== group)) return false;
  }
  return true;
}

function withGroupReadBits(mode: number, group: number | undefined): number {
  return group === undefined ? mode : mode | 0o440;
}
