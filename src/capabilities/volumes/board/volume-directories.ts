/**
 * The one way to create, replace and give up the directory of a volume. A directory is created once, each change of it
 * is durable, and none is removed: it goes to the trash (`docs/design/trash.md`).
 */

import { rename, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type FreeSpace, isBelowFreeSpaceReserve } from "#agent/disk/free-space.ts";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { makeDirectories, makeDirectory, siblingPath } from "#agent/volumes/make-path.ts";
import { listDirectory, pathExists } from "#agent/volumes/path-exists.ts";
import type { Position } from "#api/kinds/data-position.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { assert } from "#lib/assert.ts";
import { formatMegabytes } from "#lib/byte-text.ts";
import type { Clock } from "#lib/clock.ts";
import { Feed } from "#lib/feed.ts";
import { isWithin } from "#lib/is-within.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import { nameInterruptedRemoval } from "#migrations/contract/volume-directories.ts";
import { copyPrefix, incomingPrefix, keptPrefix, replacedPrefix, trashName } from "../contract/directory-names.ts";
import { defaultTrashMs, trashRetentionMs } from "../contract/trash-time.ts";
import type { DirectoryAccess, VolumePlace } from "../contract/volume-access.ts";
import { hadDirectory } from "../contract/volume-creation.ts";
import { beginWithAnnotation, emptyStartPrefix } from "../contract/volume-names.ts";
import { buildVolumeOrigin } from "../contract/volume-origin.ts";
import type { Trashed, TrashReason } from "../contract/volume-report.ts";
import type { DiskCalls, TakeOverData } from "./disk-calls.ts";
import { KnownDisks } from "./known-disks.ts";
import { findProvisionedDirectory, resolveProvisionedPath } from "./own-directory.ts";
import { DataPositions } from "./positions/data-positions.ts";
import { createPositionFiles } from "./positions/position-files.ts";
import { isOrdered, type TrashEntry } from "./trash/plan.ts";
import { type RemovalCause, Trash } from "./trash/trash.ts";
import type { VolumeSpace } from "./trash/volume-space.ts";
import { markerPrefix, readMarker, readValidMarker, type VolumeMarker } from "./volume-marker.ts";

export interface VolumeDirectoriesOptions {
  /** The default parent of volume directories: `<data directory>/volumes`. */
  readonly volumesDirectory: string;
  readonly calls: DiskCalls;
  readonly freeSpace: FreeSpace;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns the PersistentVolumes in this board's desired state. */
  readonly volumes: () => readonly PersistentVolume[];
  readonly openKeptData?: () => Promise<Trials>;
  readonly takeOverData?: TakeOverData | undefined;
  readonly onError: (error: unknown) => void;
}

/** The updates whose undo may still return to the data from before them. */
interface Trials {
  needsData(update: string): boolean;
  endTrial(volume: string): Promise<void>;
}

export type DirectoryChange =
  | { readonly type: "changed" }
  | { readonly type: "trashed"; readonly entry: TrashEntry }
  | { readonly type: "removed"; readonly entry: TrashEntry; readonly cause: RemovalCause };

/** The state of a volume's directory. `ordered`: it is about to get other data. `new`: it has never existed. */
export type DirectoryState = "present" | "new" | "missing" | "ordered";

export class VolumeDirectories implements DirectoryAccess {
  readonly volumesDirectory: string;
  readonly calls: DiskCalls;
  readonly freeSpace: FreeSpace;
  readonly trash: Trash;
  readonly disks: KnownDisks;
  readonly positions: DataPositions;
  readonly changes: Feed<DirectoryChange>;
  readonly #clock: Clock;
  readonly #volumes: VolumeDirectoriesOptions["volumes"];
  readonly #openKeptData: VolumeDirectoriesOptions["openKeptData"];
  readonly #takeOverData: TakeOverData | undefined;
  /** One lock per volume directory. A replacement has two steps, and no caller may see the state between them. */
  readonly #turns = new KeyedMutex();
  readonly #readers = new Set<{ readonly directory: string; readonly ended: Promise<void> }>();

  constructor(options: VolumeDirectoriesOptions) {
    const { volumesDirectory, calls, clock, random, volumes, openKeptData, onError } = options;
    this.freeSpace = options.freeSpace;
    this.volumesDirectory = volumesDirectory;
    this.calls = calls;
    this.#clock = clock;
    this.#volumes = volumes;
    this.#openKeptData = openKeptData;
    this.#takeOverData = options.takeOverData;
    this.changes = new Feed(onError);
    this.disks = new KnownDisks(volumesDirectory, calls);
    this.positions = new DataPositions(createPositionFiles(calls), random, () =>
      this.changes.send({ type: "changed" }),
    );
    this.trash = new Trash({
      calls,
      clock,
      isWanted: (entry) =>
        volumes().some(({ metadata }) => isOrdered(entry, metadata.annotations?.[beginWithAnnotation])),
      isHeld: ({ disk, note }) =>
        note.reason === "replaced" && this.#findVolume(join(disk, note.name))?.status.keepsReplacedData === true,
      isOnTrial: async (update) => (await openKeptData?.())?.needsData(update) === true,
      onPut: (entry) => this.changes.send({ type: "trashed", entry }),
      onRemoved: (entry, cause) => this.changes.send({ type: "removed", entry, cause }),
    });
  }

  directoryOf(place: VolumePlace): string | undefined {
    return resolveProvisionedPath(place, this.volumesDirectory);
  }

  async open(directory: string): Promise<boolean> {
    await makeDirectories(this.volumesDirectory, 0o700);
    await this.calls.requireAnswer(dirname(directory));
    if (!(await pathExists(dirname(directory)))) return false;
    await this.recoverReplacement(directory);
    return true;
  }

  /** Runs at the board's start: removes partly received data, and finishes or undoes interrupted replacements. */
  async clearInterrupted(): Promise<void> {
    for (const name of await listDirectory(this.volumesDirectory)) {
      if (name.startsWith(incomingPrefix)) await this.removeIncoming(join(this.volumesDirectory, name));
      if (name.startsWith(replacedPrefix))
        await this.recoverReplacement(join(this.volumesDirectory, name.slice(replacedPrefix.length)));
    }
  }

  /** Returns the directory's state, and writes its marker file if needed. Rejects if the disk is missing. */
  readState(volume: PersistentVolume, directory: string): Promise<DirectoryState> {
    return this.#turns.run(directory, () => this.#readState(volume, directory));
  }

  /** Creates the directory of a `new` volume, and returns the state afterwards. */
  create(volume: PersistentVolume, directory: string): Promise<DirectoryState> {
    return this.#turns.run(directory, async () => {
      const state = await this.#readState(volume, directory);
      if (state !== "new") return state;
      await this.positions.forget(directory);
      await this.#createIfMissing(directory);
      await this.#updateMarker(volume, directory, undefined);
      return "present";
    });
  }

  /** Initializes the volume from the directory `source`. Without one, keeps its data or creates it empty. Records `id`. */
  initializeVolume(volume: PersistentVolume, directory: string, id: string, source: string | undefined): Promise<void> {
    return this.#turns.run(directory, async () => {
      if (source !== undefined) await this.positions.expectData(directory, await this.#findPosition(source));
      else if (await pathExists(directory)) await this.positions.choose(directory);
      else await this.positions.expectData(directory, undefined);
      if (source === undefined) await this.#createIfMissing(directory);
      const marker = buildMarker(volume, { id, inode: await readInode(source ?? directory) });
      await this.#writeMarker(directory, marker);
      if (source !== undefined) await this.#replaceDirectory(directory, source);
      this.changes.send({ type: "changed" });
    });
  }

  /** Makes `source`, which must be synced to disk, the volume's directory. The former directory goes to the trash. */
  replace(directory: string, source: string): Promise<void> {
    return this.#turns.run(directory, async () => {
      await this.#finishOrUndoReplacement(directory);
      await this.positions.expectData(directory, undefined);
      await this.#replaceDirectory(directory, source);
    });
  }

  replaceAside(directory: string, source: string, aside: string | undefined, parent?: Position): Promise<void> {
    return this.#turns.run(directory, async () => {
      const former = await this.positions.read(directory);
      await this.positions.expectData(directory, parent);
      if (aside !== undefined) await this.#renameDurably(directory, aside);
      await this.#renameDurably(source, directory);
      if (aside !== undefined) await this.positions.assign(aside, former).catch(() => {});
      this.changes.send({ type: "changed" });
    });
  }

  positionOf(directory: string): Promise<Position | undefined> {
    return this.positions.read(directory);
  }

  countStep(directory: string): Promise<void> {
    return this.positions.step(directory, { isMilestone: true });
  }

  /** Runs a change of the volume's files that no pod makes. It counts as a step, like the start of a pod that writes. */
  changeFiles<T>(directory: string, change: () => Promise<T>): Promise<T> {
    return this.#turns.run(directory, async () => {
      await (await this.#openKeptData?.())?.endTrial(basename(directory));
      await this.countStep(directory);
      return change();
    });
  }

  /** Finishes or undoes a replacement interrupted by a power cut. Call this before reading the directory. */
  recoverReplacement(directory: string): Promise<void> {
    return this.#turns.run(directory, () => this.#finishOrUndoReplacement(directory));
  }

  keepInPlace(directory: string): Disposable {
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const reader = { directory, ended };
    this.#readers.add(reader);
    return {
      [Symbol.dispose]: () => {
        this.#readers.delete(reader);
        resolve();
      },
    };
  }

  /** Moves a volume's directory, or a copy of it, to the trash. Does nothing if it is gone. */
  async moveToTrash(path: string, reason: TrashReason): Promise<void> {
    for (const { directory, ended } of this.#readers) if (directory === path) await ended;
    const name = basename(path);
    const directory = join(dirname(path), name.startsWith(copyPrefix) ? name.slice(copyPrefix.length) : name);
    return this.#turns.run(directory, async () => {
      await this.#finishOrUndoReplacement(directory);
      if (await pathExists(path)) await this.#putInTrash(path, directory, reason);
      await this.positions.forget(path);
      await this.calls.removeTree(nameInterruptedRemoval(path));
    });
  }

  /** Puts `path`, which has the present data of the volume at `directory`, into the trash. Returns the entry's ID. */
  keepInTrash(path: string, directory: string, update: string, keptClaims?: readonly string[]): Promise<string> {
    return this.#turns.run(directory, async () => {
      await this.#putInTrash(path, directory, "updated", { update, keptClaims });
      const entry = this.trash.entries.find(({ note }) => note.name === basename(directory) && note.update === update);
      if (entry === undefined) throw new Error("the trash has no room for it");
      return entry.id;
    });
  }

  async listTrash(parent: string): Promise<readonly { readonly id: string; readonly name: string }[]> {
    await this.trash.read(parent);
    return this.trash.entries.filter(({ disk }) => disk === parent).map(({ id, note }) => ({ id, name: note.name }));
  }

  async takeFromTrash(path: string, id?: string): Promise<boolean> {
    const isTaken = await this.trash.takeBack(path, id);
    if (isTaken) this.changes.send({ type: "changed" });
    return isTaken;
  }

  async removeIncoming(path: string): Promise<void> {
    const isDisposable = [incomingPrefix, keptPrefix].some((prefix) => basename(path).startsWith(prefix));
    assert(isDisposable, "only data that its source still has is removed without the trash");
    await this.calls.removeTree(path);
  }

  /** Removes the remaining metadata of the copy at `place`, after its files have become a volume. */
  async removeListing(place: string): Promise<void> {
    assert((await this.calls.filesOfCopy(place)) === undefined, "a complete copy goes to the trash");
    await this.calls.removeTree(place);
    this.changes.send({ type: "changed" });
  }

  /**
   * Empties the trash until `bytes` fit on the disk of `path`. If they still do not fit, returns the reason. It takes any
   * namespace's data, so whatever a user can order needs `spaceFor`.
   */
  async makeSpace(path: string, bytes: number): Promise<string | undefined> {
    const before = await this.calls.space(path);
    const isShort = (space: DiskSpace) => isBelowFreeSpaceReserve(space, bytes);
    // Empties the trash only if space is short, as that may block. The trash collector reports failed removals.
    if (isShort(before)) await this.trash.removeWhile(before.device, isShort, bytes).catch(() => {});
    const { freeBytes } = await this.calls.space(path);
    if (freeBytes >= bytes) return undefined;
    return `the volume needs ${formatMegabytes(bytes)} MB, and this board has ${formatMegabytes(freeBytes)} MB free: free some space`;
  }

  /** The space for data that arrives for the volume at `directory`. `file` names a single file of it, for messages. */
  async spaceFor(directory: string, file?: string): Promise<VolumeSpace> {
    const { VolumeSpace } = await import("./trash/volume-space.ts");
    const namespace = this.#findVolume(directory)?.spec.claimRef?.namespace;
    const { trash, calls, freeSpace } = this;
    return new VolumeSpace({ trash, calls, freeSpace, clock: this.#clock, directory, namespace, file });
  }

  #findVolume(directory: string): PersistentVolume | undefined {
    return this.#volumes().find((each) => findProvisionedDirectory(each, this.volumesDirectory) === directory);
  }

  async #readState(volume: PersistentVolume, directory: string): Promise<DirectoryState> {
    const awaitsData = hadDirectory(volume) || volume.metadata.annotations?.[beginWithAnnotation] !== undefined;
    await this.#takeOverData?.(volume, directory, !awaitsData, this.calls, this.#volumes());
    await this.disks.requireMounted(dirname(directory));
    await this.#finishOrUndoReplacement(directory);
    const marker = await readMarker(directory);
    const own = typeof marker !== "string" && marker.uid === volume.metadata.uid ? marker : undefined;
    const isPresent = await pathExists(directory);
    const order = volume.metadata.annotations?.[beginWithAnnotation];
    if (order !== undefined && !(await isOrderDone(directory, order, own))) return "ordered";
    if (!isPresent) return hadDirectory(volume) || own !== undefined || marker === "unreadable" ? "missing" : "new";
    // Ignores write errors: a full or read-only disk must not block the pod. The PersistentVolume has this record too.
    await this.#updateMarker(volume, directory, own).catch(() => {});
    return "present";
  }

  /** The position of a trash entry, of a stray directory, or of the files of a stray copy. */
  async #findPosition(source: string): Promise<Position | undefined> {
    const entry = this.trash.entries.find(({ path }) => isWithin(source, path));
    if (entry !== undefined) return entry.note.position;
    return this.positions.read(basename(dirname(source)).startsWith(copyPrefix) ? dirname(source) : source);
  }

  async #updateMarker(volume: PersistentVolume, directory: string, before: VolumeMarker | undefined): Promise<void> {
    const wanted = buildMarker(volume, before?.begun);
    // Keeps the earlier claim's details, because a volume that is being rebound has no claim for a while.
    const marker = { ...wanted, origin: wanted.origin ?? before?.origin };
    if (sameJson(marker, before)) return;
    await this.#writeMarker(directory, marker);
    this.changes.send({ type: "changed" });
  }

  async #writeMarker(directory: string, marker: VolumeMarker): Promise<void> {
    await this.disks.remember(dirname(directory));
    // Creates the trash directory now, because the disk may be full when the trash is needed.
    await makeDirectories(join(dirname(directory), trashName), 0o700);
    await this.calls.writeDurably(siblingPath(directory, markerPrefix), JSON.stringify(marker));
  }

  /** Creates and syncs the directory. A marker file without it would make the volume look lost after a power cut. */
  async #createIfMissing(directory: string): Promise<void> {
    if (await makeDirectory(directory, 0o777)) await this.calls.syncDirectory(dirname(directory));
  }

  async #replaceDirectory(directory: string, source: string): Promise<void> {
    await this.#finishOrUndoReplacement(directory);
    if (await pathExists(directory)) await this.#renameDurably(directory, siblingPath(directory, replacedPrefix));
    await this.#renameDurably(source, directory);
    await this.#finishOrUndoReplacement(directory);
    this.changes.send({ type: "changed" });
  }

  async #finishOrUndoReplacement(directory: string): Promise<void> {
    const former = siblingPath(directory, replacedPrefix);
    if (!(await pathExists(former))) return;
    if (await pathExists(directory)) await this.#putInTrash(former, directory, "replaced");
    else await this.#renameDurably(former, directory);
  }

  /** Moves `path` to the trash. `directory` is the directory of the volume to which `path` belongs. */
  async #putInTrash(
    path: string,
    directory: string,
    reason: TrashReason,
    kept?: Pick<Trashed, "update" | "keptClaims">,
  ): Promise<void> {
    const volume = this.#findVolume(directory);
    const isCopy = basename(path).startsWith(copyPrefix);
    const isReplaced = basename(path).startsWith(replacedPrefix);
    const reading = isReplaced
      ? this.positions.readReplaced(directory)
      : this.positions.read(isCopy ? path : directory);
    const position = await reading.catch(() => undefined);
    await this.disks.remember(dirname(path));
    await this.trash.put(path, {
      name: basename(directory),
      ...(isCopy && { isCopy }),
      position,
      origin: (volume && buildVolumeOrigin(volume)) ?? (await readValidMarker(directory))?.origin,
      reason,
      ...kept,
      keepMs: volume === undefined ? defaultTrashMs : trashRetentionMs(volume),
    });
  }

  async #renameDurably(from: string, to: string): Promise<void> {
    await rename(from, to);
    for (const parent of new Set([dirname(to), dirname(from)])) await this.calls.syncDirectory(parent);
  }
}

/** Whether the marker file records the request as done. Except for an empty start, the inode must match too. */
async function isOrderDone(directory: string, order: string, marker: VolumeMarker | undefined): Promise<boolean> {
  if (marker?.begun?.id !== order) return false;
  if (order.startsWith(emptyStartPrefix)) return true;
  return (await pathExists(directory)) && marker.begun.inode === (await readInode(directory));
}

function buildMarker(volume: PersistentVolume, begun: VolumeMarker["begun"]): VolumeMarker {
  return { uid: volume.metadata.uid ?? "", origin: buildVolumeOrigin(volume), begun };
}

export async function readInode(path: string): Promise<string> {
  return `${(await stat(path, { bigint: true })).ino}`;
}
