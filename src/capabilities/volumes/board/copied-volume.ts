/** Volumes that begin as a copy of another one of the same board. */
import { dirname } from "node:path";
import type { Archiver } from "../../../agent/ports/files.ts";
import { makeDirectory } from "../../../agent/volumes/make-path.ts";
import { besides, incomingPrefix, isThere } from "../../../agent/volumes/own-directory.ts";
import { failedMount } from "../../../agent/volumes/volume-files.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { VolumeDirectories } from "./volume-directories.ts";

export interface CopyOrigins {
  readonly archiver: Archiver | undefined;
  /**
   * The directory of a PersistentVolume. Throws `StepError` (`FailedMount`) if it is not on this board, or while other pods
   * use it, because a file that is being written could be copied in part.
   */
  directoryOf(volume: string): string;
  /** Whether the fleet knows that the volume has had a directory. */
  wasCreated(volume: string): boolean;
}

interface CopyContext extends CopyOrigins {
  readonly directories: VolumeDirectories;
}

/** Copies in progress by their directories: several pods may need the same one. */
const copies = new Map<string, Promise<void>>();

/** Creates `directory` as a copy of the volume `origin`, unless it exists. */
export async function copyVolumeOnce(
  directory: string,
  origin: string,
  origins: CopyContext,
  signal: AbortSignal,
): Promise<void> {
  if (await isThere(directory)) return;
  const copying = copies.get(directory) ?? copy(directory, origin, origins, signal);
  copies.set(directory, copying);
  await copying.finally(() => copies.delete(directory));
}

async function copy(directory: string, origin: string, origins: CopyContext, signal: AbortSignal): Promise<void> {
  const { archiver, directories } = origins;
  if (archiver === undefined) throw failedMount("this board cannot copy volumes");
  const aside = besides(directory, incomingPrefix);
  try {
    const source = origins.directoryOf(origin);
    await directories.removeIncoming(aside);
    await makeDirectory(aside, 0o777);
    if (await isThere(source)) {
      const shortage = await directories.makeSpace(dirname(aside), await archiver.sizeOf(source));
      if (shortage !== undefined) throw new Error(shortage);
      await archiver.unpack(archiver.pack(source, signal, undefined), aside, signal);
    } else if (origins.wasCreated(origin)) throw new Error("its directory is missing: see the conditions of its claim");
    // A pod may have begun to use it meanwhile.
    origins.directoryOf(origin);
    await directories.replace(directory, aside);
  } catch (thrown) {
    await directories.removeIncoming(aside);
    throw failedMount(`cannot copy persistentvolume "${origin}": ${messageOf(thrown)}`, thrown);
  }
}
