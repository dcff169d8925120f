/**
 * Reads, replaces and removes the content of this board's volumes as archives. Only directories that Bramble has created
 * are touched.
 */

import { readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { messageOf } from "../../lib/errors.ts";
import type { Archiver, Mounts } from "../ports.ts";
import { StreamRefusal } from "../streams/stream-refusal.ts";
import { type ArchiveSum, ArchiveSummer } from "./archive-sum.ts";
import { makeDirectories, makeDirectory } from "./make-path.ts";
import {
  besides,
  incomingPrefix,
  isThere,
  ownPath,
  replacedPrefix,
  settleReplaced,
  shortageOf,
} from "./own-directory.ts";

export interface VolumeCopiesOptions {
  /** `<data directory>/volumes` */
  readonly volumesDirectory: string;
  readonly archiver: Archiver;
  readonly mounts: Pick<Mounts, "requireAnswer">;
  /** Whether a pod of this board uses the PersistentVolume, also one that is still ending. */
  readonly isUsed: (volume: string) => boolean;
  /** Whether the PersistentVolume belongs to this board. */
  readonly isHere: (volume: string) => boolean;
}

/** A PersistentVolume, and its `spec.local.path`. */
export interface CopiedVolume {
  readonly volume: string;
  readonly path: string;
}

export class VolumeCopies {
  readonly #options: VolumeCopiesOptions;
  /** Copies in progress by their directories. */
  readonly #arriving = new Map<string, { readonly signal: AbortSignal; readonly ended: Promise<void> }>();

  constructor(options: VolumeCopiesOptions) {
    this.#options = options;
  }

  /** Removes what an interrupted copy has left. */
  async clear(): Promise<void> {
    const { volumesDirectory } = this.#options;
    for (const name of await readdir(volumesDirectory).catch(() => [])) {
      if (name.startsWith(incomingPrefix)) await rm(join(volumesDirectory, name), { recursive: true, force: true });
      if (name.startsWith(replacedPrefix))
        await settleReplaced(join(volumesDirectory, name.slice(replacedPrefix.length)));
    }
  }

  /**
   * `onProblem` is called for each file that cannot be read; without it, the archive ends with an error then. Throws
   * `StreamRefusal`, also if a pod uses the volume and `live` is false.
   */
  async read(
    source: CopiedVolume & { readonly live: boolean },
    signal: AbortSignal,
    onProblem?: (message: string) => void,
  ) {
    const directory = await this.#directoryOf(source);
    if (!source.live) this.#requireUnused(source);
    await settleReplaced(directory);
    if (!(await isThere(directory))) {
      throw new StreamRefusal("NotFound", `this board has no data of persistentvolume "${source.volume}"`);
    }
    const { archiver } = this.#options;
    return { sizeBytes: await archiver.sizeOf(directory), archive: archiver.pack(directory, signal, onProblem) };
  }

  /**
   * Unpacks an archive beside the volume's present content. `keep` then replaces that, and `discard` removes the copy.
   * Throws `StreamRefusal`, before anything is read, if the volume is in use or the disk too full.
   */
  async receive(target: CopiedVolume, sizeBytes: number, signal: AbortSignal): Promise<IncomingCopy> {
    const directory = await this.#directoryOf(target);
    this.#requireUnused(target);
    const other = this.#arriving.get(directory);
    if (other?.signal.aborted === true) await other.ended;
    if (this.#arriving.has(directory)) {
      throw new StreamRefusal("Unavailable", `another copy to persistentvolume "${target.volume}" is in progress`);
    }
    const parent = dirname(directory);
    await makeDirectories(this.#options.volumesDirectory, 0o700);
    const shortage = await shortageOf(parent, sizeBytes).catch((cause: NodeJS.ErrnoException) => {
      throw new StreamRefusal("BadRequest", `the directory ${parent} cannot be used on this board (${cause.code})`);
    });
    if (shortage !== undefined) throw new StreamRefusal("BadRequest", shortage);
    const ended = Promise.withResolvers<void>();
    this.#arriving.set(directory, { signal, ended: ended.promise });
    const place = besides(directory, incomingPrefix);
    const discard = async () => {
      await rm(place, { recursive: true, force: true }).finally(() => {
        this.#arriving.delete(directory);
        ended.resolve();
      });
    };
    try {
      await rm(place, { recursive: true, force: true });
      // An archive that was made by hand may have no entry for its top directory, which then keeps this mode.
      await makeDirectory(place, 0o755);
    } catch (thrown) {
      await discard();
      throw thrown;
    }
    return {
      unpack: async (archive) => {
        const sum = new ArchiveSummer();
        await this.#options.archiver.unpack(sum.of(archive), place, signal);
        return sum.result();
      },
      keep: async () => {
        this.#requireUnused(target);
        await settleReplaced(directory);
        if (await isThere(directory)) await rename(directory, besides(directory, replacedPrefix));
        await rename(place, directory);
        await settleReplaced(directory);
      },
      discard,
    };
  }

  /** Removes the directory of a volume that has moved to another board. Throws `StreamRefusal` while it is still here. */
  async remove(source: CopiedVolume): Promise<void> {
    const directory = await this.#directoryOf(source);
    this.#requireUnused(source);
    if (this.#options.isHere(source.volume)) {
      throw new StreamRefusal("Unavailable", `persistentvolume "${source.volume}" still belongs to this board`);
    }
    await rm(directory, { recursive: true, force: true });
  }

  async #directoryOf(copied: CopiedVolume): Promise<string> {
    const { volume, path } = copied;
    const directory = ownPath(copied, this.#options.volumesDirectory);
    if (directory !== undefined) {
      await this.#options.mounts.requireAnswer(dirname(directory)).catch((thrown: unknown) => {
        throw new StreamRefusal("Unavailable", messageOf(thrown));
      });
      return directory;
    }
    const text = `persistentvolume "${volume}" was created by hand: copy its directory ${path} yourself`;
    throw new StreamRefusal("BadRequest", text);
  }

  #requireUnused({ volume }: CopiedVolume): void {
    if (!this.#options.isUsed(volume)) return;
    throw new StreamRefusal("Unavailable", `a pod of this board still uses persistentvolume "${volume}"`);
  }
}

export interface IncomingCopy {
  /** Resolves when everything is on the disk. */
  unpack(archive: AsyncIterable<Uint8Array>): Promise<ArchiveSum>;
  keep(): Promise<void>;
  /** Call it in any case, at the end. */
  discard(): Promise<void>;
}
