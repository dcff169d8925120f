/**
 * Reads and replaces this board's volumes as archives, and trashes the directories of moved volumes. Touches only
 * directories that Bramble has created.
 */

import { dirname } from "node:path";
import type { Archiver } from "#agent/ports/files.ts";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import { makeDirectories, makeDirectory, siblingPath } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { messageOf } from "#lib/errors.ts";
import { incomingPrefix } from "../../contract/directory-names.ts";
import { NoSpaceError, type VolumePlace } from "../../contract/volume-access.ts";
import { resolveProvisionedPath } from "../own-directory.ts";
import type { VolumeDirectories } from "../volume-directories.ts";
import { type ArchiveSum, ArchiveSummer } from "./archive-sum.ts";

export interface VolumeArchivesOptions {
  readonly directories: VolumeDirectories;
  readonly archiver: Archiver;
  /** Whether a pod of this board uses the PersistentVolume. Terminating pods count. */
  readonly isUsed: (volume: string) => boolean;
  /** Whether the PersistentVolume belongs to this board. */
  readonly isHere: (volume: string) => boolean;
}

export class VolumeArchives {
  readonly #options: VolumeArchivesOptions;
  /** Archives that are arriving, by their directories. */
  readonly #arriving = new Map<string, { readonly signal: AbortSignal; readonly ended: Promise<void> }>();

  constructor(options: VolumeArchivesOptions) {
    this.#options = options;
  }

  /**
   * Reads a volume as an archive. Unreadable files are passed to `onProblem` if given, and otherwise fail the archive.
   * Throws `StreamRefusal`, for example if a pod uses the volume and `live` is false.
   */
  async read(
    source: VolumePlace & { readonly live: boolean },
    signal: AbortSignal,
    onProblem?: (message: string) => void,
  ) {
    const directory = await this.#resolveDirectory(source);
    if (!source.live) this.#requireUnused(source);
    await this.#options.directories.recoverReplacement(directory);
    if (!(await pathExists(directory))) {
      throw new StreamRefusal("NotFound", `this board has no data of persistentvolume "${source.volume}"`);
    }
    const { archiver } = this.#options;
    return { sizeBytes: await archiver.sizeOf(directory), archive: archiver.pack(directory, signal, onProblem) };
  }

  /**
   * Unpacks an archive beside the volume's directory. `keep` then replaces the directory; `discard` removes the new
   * files. Throws `StreamRefusal`, before anything is read, if the volume is in use or the disk too full.
   */
  async receive(target: VolumePlace, sizeBytes: number, signal: AbortSignal): Promise<IncomingArchive> {
    const directory = await this.#resolveDirectory(target);
    this.#requireUnused(target);
    const other = this.#arriving.get(directory);
    if (other?.signal.aborted === true) await other.ended;
    if (this.#arriving.has(directory)) {
      throw new StreamRefusal("Unavailable", `another transfer to persistentvolume "${target.volume}" is in progress`);
    }
    const parent = dirname(directory);
    const { directories } = this.#options;
    await makeDirectories(directories.volumesDirectory, 0o700);
    const space = await directories.spaceFor(directory);
    await space.require(sizeBytes).catch((cause: NodeJS.ErrnoException) => {
      if (cause instanceof NoSpaceError) throw new StreamRefusal("BadRequest", cause.message);
      throw new StreamRefusal("BadRequest", `the directory ${parent} cannot be used on this board (${cause.code})`);
    });
    const ended = Promise.withResolvers<void>();
    this.#arriving.set(directory, { signal, ended: ended.promise });
    const place = siblingPath(directory, incomingPrefix);
    const discard = async () => {
      await directories.removeIncoming(place).finally(() => {
        this.#arriving.delete(directory);
        ended.resolve();
      });
    };
    try {
      await directories.removeIncoming(place);
      // An archive that was made by hand may have no entry for its top directory, which then keeps this mode.
      await makeDirectory(place, 0o755);
    } catch (thrown) {
      await discard();
      throw thrown;
    }
    return {
      unpack: async (archive) => {
        const sum = new ArchiveSummer();
        await this.#options.archiver.unpack(sum.hashChunks(space.makeAsNeeded(archive)), place, signal);
        return sum.result();
      },
      keep: async () => {
        this.#requireUnused(target);
        await directories.replace(directory, place);
      },
      discard,
    };
  }

  /** Trashes the directory of a volume that has left the board. Throws `StreamRefusal` if it has not left. */
  async remove(source: VolumePlace): Promise<void> {
    const directory = await this.#resolveDirectory(source);
    this.#requireUnused(source);
    if (this.#options.isHere(source.volume)) {
      throw new StreamRefusal("Unavailable", `persistentvolume "${source.volume}" still belongs to this board`);
    }
    // Not marked as redundant data: the new board may have got different data, such as from an archive file.
    await this.#options.directories.moveToTrash(directory, "reassigned");
  }

  async #resolveDirectory(place: VolumePlace): Promise<string> {
    const { volume, path } = place;
    const { volumesDirectory, calls } = this.#options.directories;
    const directory = resolveProvisionedPath(place, volumesDirectory);
    if (directory !== undefined) {
      await calls.requireAnswer(dirname(directory)).catch((thrown: unknown) => {
        throw new StreamRefusal("Unavailable", messageOf(thrown));
      });
      return directory;
    }
    const text = `persistentvolume "${volume}" was created by hand: copy its directory ${path} yourself`;
    throw new StreamRefusal("BadRequest", text);
  }

  #requireUnused({ volume }: VolumePlace): void {
    if (!this.#options.isUsed(volume)) return;
    throw new StreamRefusal("Unavailable", `a pod of this board still uses persistentvolume "${volume}"`);
  }
}

export interface IncomingArchive {
  /** Unpacks the archive into a temporary directory. Resolves when all files are on the disk. */
  unpack(archive: AsyncIterable<Uint8Array>): Promise<ArchiveSum>;
  keep(): Promise<void>;
  /** Removes the temporary files. Always call this at the end. */
  discard(): Promise<void>;
}
