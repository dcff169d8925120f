/** Clones: volumes that begin with the data of another one of the same board. */
import type { Archiver } from "#agent/ports/files.ts";
import { makeDirectory, siblingPath } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import { messageOf } from "#lib/errors.ts";
import { incomingPrefix } from "../contract/directory-names.ts";
import type { VolumeDirectories } from "./volume-directories.ts";

export interface CloneOrigins {
  readonly archiver: Archiver | undefined;
  /**
   * The directory of a PersistentVolume. Throws `StepError` (`FailedMount`) if the volume is not on this board, or
   * while other pods use it: the clone could get half-written files.
   */
  directoryOf(volume: string): string;
  /** Whether the fleet has recorded that the volume once had a directory. */
  wasCreated(volume: string): boolean;
}

interface CloneContext extends CloneOrigins {
  readonly directories: VolumeDirectories;
}

/** Clones in progress by their directories: several pods may need the same one. */
const clones = new Map<string, Promise<void>>();

/** Creates `directory` as a clone of the volume `origin`, unless it exists. */
export async function cloneVolumeOnce(
  directory: string,
  origin: string,
  origins: CloneContext,
  signal: AbortSignal,
): Promise<void> {
  if (await pathExists(directory)) return;
  const cloning = clones.getOrInsertComputed(directory, () => cloneVolume(directory, origin, origins, signal));
  await cloning.finally(() => clones.delete(directory));
}

async function cloneVolume(
  directory: string,
  origin: string,
  origins: CloneContext,
  signal: AbortSignal,
): Promise<void> {
  const { archiver, directories } = origins;
  if (archiver === undefined) throw failedMountError("this board cannot copy volumes");
  const aside = siblingPath(directory, incomingPrefix);
  try {
    const source = origins.directoryOf(origin);
    await directories.removeIncoming(aside);
    await makeDirectory(aside, 0o777);
    if (await pathExists(source)) {
      const space = await directories.spaceFor(directory);
      await space.require(await archiver.sizeOf(source));
      await archiver.unpack(space.makeAsNeeded(archiver.pack(source, signal, undefined)), aside, signal);
    } else if (origins.wasCreated(origin)) throw new Error("its directory is missing: see the conditions of its claim");
    // Checks again that no pod uses the original volume; this call throws if one has started meanwhile.
    origins.directoryOf(origin);
    await directories.replace(directory, aside);
  } catch (thrown) {
    await directories.removeIncoming(aside);
    throw failedMountError(`cannot copy persistentvolume "${origin}": ${messageOf(thrown)}`, thrown);
  }
}
