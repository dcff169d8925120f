/**
 * Copies the files of a ConfigMap or Secret into a claim, where programs may change them. A file is copied again only
 * when its source has changed, and the file that it replaces stays beside it as `.NAME.before`.
 */
import { createHash } from "node:crypto";
import {
  chmod,
  chown,
  type FileHandle,
  open,
  readdir,
  readFile,
  readlink,
  rename,
  // biome-ignore lint/style/noRestrictedImports: removes only its own records, and a file that was still arriving
  rm,
  stat,
  symlink,
} from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { descriptorPath, openWithoutFollowing } from "#agent/volumes/held-path.ts";
import { openSubPath } from "#agent/volumes/open-sub-path.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import { ignoreMissing, messageOf } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { ownValue } from "#lib/own-value.ts";
import { type FileAccess, filePartSuffix } from "../contract/mount-settings.ts";

/** A directory with one symlink per path, whose target describes what was last copied. Reading a link needs no `open`. */
const recordsName = ".bramble-copied";
/** One lock per claim, because several pods may share a claim. */
const claimLocks = new KeyedMutex();

interface CopyOptions {
  /** Without it, files belong to root and every user may write them, because the program's user is unknown. */
  readonly access?: FileAccess | undefined;
  /** The directory for the records of copied files; by default the claim. */
  readonly recordsIn?: string;
}

interface Copy {
  readonly claim: string;
  readonly records: FileHandle;
  readonly access: FileAccess | undefined;
}

/** Never follows a link inside the claim, because containers may change it meanwhile. Throws `StepError`. */
export function copyFiles(source: string, claim: string, { access, recordsIn }: CopyOptions = {}): Promise<void> {
  return claimLocks.run(claim, async () => {
    try {
      await using records = await openSubPath(recordsIn ?? claim, recordsName);
      const copy = { claim, records, access };
      const folders = Object.entries(access?.folders ?? {}).sort(([one], [other]) => depthOf(one) - depthOf(other));
      for (const [path, mode] of folders) await prepareFolder(path, Number.parseInt(mode, 8), copy);
      for (const [path, parts] of await listFiles(join(source, "..data/"))) await copyFile(path, parts, copy);
    } catch (thrown) {
      throw failedMountError(`cannot copy files into the claim: ${messageOf(thrown)}`, thrown);
    }
  });
}

const depthOf = (path: string) => (path === "." ? 0 : path.split("/").length);

/** Lists the files below `root` by their relative paths, each with the absolute paths of its parts in order. */
async function listFiles(root: string): Promise<Map<string, string[]>> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return Map.groupBy(paths.sort(), (path) => relative(root, path).split(filePartSuffix, 1).join());
}

/** Sets a folder's owner and mode when they have changed. A folder that had files before its first copy stays as it is. */
async function prepareFolder(path: string, mode: number, copy: Copy): Promise<void> {
  const owner = findOwner(path, copy) ?? "0:0";
  const before = await readRecord(`${path}/`, copy);
  if (before === `${owner} ${mode}`) return;
  await using folder = await openSubPath(copy.claim, path);
  if (before === undefined && (await readdir(descriptorPath(folder))).some((name) => name !== recordsName)) return;
  await setAccess(folder, owner, mode);
  await writeRecord(`${path}/`, `${owner} ${mode}`, copy);
}

async function copyFile(path: string, parts: readonly string[], copy: Copy): Promise<void> {
  const bytes = Buffer.concat(await Promise.all(parts.map((part) => readFile(part))));
  const owner = findOwner(path, copy);
  const mode = ((await stat(parts[0] ?? "")).mode & 0o777) | (owner === undefined ? 0o666 : 0);
  const digest = shortSha256(bytes);
  const record = owner === undefined ? digest : `${digest} ${owner} ${mode}`;
  const before = await readRecord(path, copy);
  if (before === record || before === digest) return;
  await using folder = await openSubPath(copy.claim, dirname(path));
  const pathInFolder = (name: string) => `${descriptorPath(folder)}/${name}`;
  const target = pathInFolder(basename(path));
  if (before?.startsWith(digest)) {
    // Only the owner or the mode has changed, so keep what the program has written.
    await using file = await openWithoutFollowing(target).catch(ignoreMissing);
    if (file !== undefined && (await file.stat()).isFile()) await setAccess(file, owner, mode);
  } else {
    const incoming = pathInFolder(".bramble-incoming");
    await rm(incoming, { force: true });
    await using file = await open(incoming, "wx", 0o600);
    await file.writeFile(bytes);
    await setAccess(file, owner, mode);
    await file.sync();
    await rename(target, pathInFolder(`.${basename(path)}.before`)).catch(ignoreMissing);
    await rename(incoming, target);
  }
  await writeRecord(path, record, copy);
}

function findOwner(path: string, { access }: Copy): string | undefined {
  return ownValue(access?.owners, path) ?? access?.owner;
}

async function setAccess(handle: FileHandle, owner: string | undefined, mode: number): Promise<void> {
  const [uid, gid] = owner?.split(":").map(Number) ?? [];
  if (uid !== undefined && gid !== undefined) await chown(descriptorPath(handle), uid, gid);
  await chmod(descriptorPath(handle), mode);
}

function readRecord(path: string, { records }: Copy): Promise<string | undefined> {
  return readlink(`${descriptorPath(records)}/${shortSha256(path)}`).catch(() => undefined);
}

async function writeRecord(path: string, text: string, { records }: Copy): Promise<void> {
  const link = `${descriptorPath(records)}/${shortSha256(path)}`;
  await rm(link, { force: true });
  await symlink(text, link);
}

function shortSha256(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex").slice(0, 32);
}
