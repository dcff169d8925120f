/** Gives an empty volume the files that an image has at its mount's path, with their owners, as Docker does. */
import { chmod, chown, lstat, readdir, rename, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "../../lib/errors.ts";
import { KeyedMutex } from "../../lib/keyed-mutex.ts";
import { type Archiver, NoSuchPathError } from "../ports.ts";
import { makeDirectory } from "./make-path.ts";
import { besides, incomingPrefix, isThere } from "./own-directory.ts";
import { failedMount } from "./volume-files.ts";

/** Several pods may share the volume. */
const fillings = new KeyedMutex();

/**
 * The files are unpacked beside the volume, and moved into it when they are complete. The directory itself stays, because
 * another container may have it mounted. After a power cut, the next call goes on with the move.
 */
export function fillVolume(
  directory: string,
  files: () => AsyncIterable<Uint8Array>,
  archiver: Archiver,
  signal: AbortSignal,
): Promise<void> {
  const [incoming, complete] = [besides(directory, incomingPrefix), besides(directory, ".filling-")];
  return fillings.run(directory, async () => {
    try {
      if (!(await isThere(complete))) {
        if ((await readdir(directory)).length > 0) return;
        await rm(incoming, { recursive: true, force: true });
        await makeDirectory(incoming, 0o777);
        await archiver.unpack(files(), incoming, signal);
        await rename(incoming, complete);
      }
      const present = new Set(await readdir(directory));
      for (const name of await readdir(complete)) {
        if (present.has(name)) await rm(join(complete, name), { recursive: true });
        else await rename(join(complete, name), join(directory, name));
      }
      const { uid, gid, mode } = await lstat(complete);
      await chown(directory, uid, gid);
      await chmod(directory, mode);
      await rmdir(complete);
    } catch (thrown) {
      await rm(incoming, { recursive: true, force: true });
      if (!(thrown instanceof NoSuchPathError))
        throw failedMount(`cannot fill the volume from the image: ${messageOf(thrown)}`, thrown);
    }
  });
}
