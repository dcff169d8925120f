/**
 * Copies the files of a ConfigMap or Secret into a claim, where programs may change them. A file is copied again only
 * when its source has changed, and the file that it replaces stays beside it as `.NAME.before`.
 */
import { createHash } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: removes only its own records, and a file that was still arriving
import { type FileHandle, open, readdir, readFile, readlink, rename, rm, stat, symlink } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { descriptorPath } from "../../../agent/volumes/held-path.ts";
import { openSubPath } from "../../../agent/volumes/open-sub-path.ts";
import { failedMountError } from "../../../agent/volumes/volume-files.ts";
import { ignoreMissing, messageOf } from "../../../lib/errors.ts";
import { KeyedMutex } from "../../../lib/keyed-mutex.ts";

/** A directory with one symlink per file, whose target is the digest last copied. Reading a link needs no `open`. */
const recordsName = ".bramble-copied";
/** One lock per claim, because several pods may share a claim. */
const claimLocks = new KeyedMutex();

/** Never follows a link inside the claim, because containers may change it meanwhile. Throws `StepError`. */
export function copyFiles(source: string, claim: string): Promise<void> {
  return claimLocks.run(claim, async () => {
    const root = join(source, "..data/");
    try {
      await using records = await openSubPath(claim, recordsName);
      for (const entry of await readdir(root, { recursive: true, withFileTypes: true }))
        if (entry.isFile()) await copyFile(root, relative(root, join(entry.parentPath, entry.name)), claim, records);
    } catch (thrown) {
      throw failedMountError(`cannot copy files into the claim: ${messageOf(thrown)}`, thrown);
    }
  });
}

async function copyFile(root: string, path: string, claim: string, records: FileHandle): Promise<void> {
  const bytes = await readFile(join(root, path));
  const record = `${descriptorPath(records)}/${shortSha256(path)}`;
  if ((await readlink(record).catch(() => "")) === shortSha256(bytes)) return;
  await using folder = await openSubPath(claim, dirname(path));
  const pathInFolder = (name: string) => `${descriptorPath(folder)}/${name}`;
  const target = pathInFolder(basename(path));
  const incoming = pathInFolder(".bramble-incoming");
  await rm(incoming, { force: true });
  {
    await using file = await open(incoming, "wx");
    await file.writeFile(bytes);
    // Make the file writable by all users, like the claim's directory, because the program's user is unknown.
    await file.chmod(((await stat(join(root, path))).mode & 0o111) | 0o666);
    await file.sync();
  }
  await rename(target, pathInFolder(`.${basename(path)}.before`)).catch(ignoreMissing);
  await rename(incoming, target);
  await rm(record, { force: true });
  await symlink(shortSha256(bytes), record);
}

function shortSha256(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex").slice(0, 32);
}
