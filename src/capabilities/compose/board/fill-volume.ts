/** Fills an empty volume with the image's files at the mount path, keeping their owners, as Docker does. */
// biome-ignore lint/style/noRestrictedImports: removes only an image's files, beside the volume
import { chmod, chown, link, lstat, open, readdir, rename, rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Archiver } from "#agent/ports/files.ts";
import { NoSuchPathError } from "#agent/ports/runtime.ts";
import { makeDirectory, siblingPath } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import { incomingPrefix } from "#capabilities/volumes/contract/directory-names.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";

/** One lock per volume, because several pods may share a volume. */
const volumeLocks = new KeyedMutex();

/**
 * Unpacks the files beside the volume, and moves them in when they are complete. The volume's directory is never
 * replaced, because a container may have it mounted. After a power cut, the next call continues the move.
 */
export function fillVolume(
  directory: string,
  files: () => AsyncIterable<Uint8Array>,
  archiver: Archiver,
  signal: AbortSignal,
): Promise<void> {
  const incoming = siblingPath(directory, incomingPrefix);
  const complete = siblingPath(directory, ".filling-");
  return volumeLocks.run(directory, async () => {
    try {
      if (!(await pathExists(complete))) {
        if ((await readdir(directory)).length > 0) return;
        await rm(incoming, { recursive: true, force: true });
        await makeDirectory(incoming, 0o777);
        await archiver.unpack(files(), incoming, signal);
        await rename(incoming, complete);
      }
      for (const entry of await readdir(complete, { withFileTypes: true })) {
        const source = join(complete, entry.name);
        await moveUnlessTargetExists(source, join(directory, entry.name), entry.isDirectory());
        await rm(source, { recursive: true, force: true });
      }
      const { uid, gid, mode } = await lstat(complete);
      await chown(directory, uid, gid);
      await chmod(directory, mode);
      await syncDirectory(directory);
      await rmdir(complete);
      // Without this sync, a power cut could repeat the move after the container has changed the files or owner.
      await syncDirectory(dirname(complete));
    } catch (thrown) {
      await rm(incoming, { recursive: true, force: true });
      if (!(thrown instanceof NoSuchPathError))
        throw failedMountError(`cannot fill the volume from the image: ${messageOf(thrown)}`, thrown);
    }
  });
}

/** Moves files by hard link, which fails if another container has created the target. A rename would overwrite it. */
async function moveUnlessTargetExists(source: string, target: string, isDirectory: boolean): Promise<void> {
  const isTaken = (thrown: unknown) => ["EEXIST", "ENOTEMPTY", "ENOTDIR"].some((code) => hasErrorCode(thrown, code));
  if (await lstat(target).catch(() => undefined)) return;
  try {
    if (isDirectory) await rename(source, target);
    else await link(source, target);
  } catch (thrown) {
    // The file system does not support hard links.
    if (!isDirectory && hasErrorCode(thrown, "EPERM")) await rename(source, target);
    else if (!isTaken(thrown)) throw thrown;
  }
}

async function syncDirectory(directory: string): Promise<void> {
  await using handle = await open(directory, "r");
  await handle.sync();
}
