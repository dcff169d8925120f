/**
 * The board's trash, and the only code that removes a directory with users' data (`docs/design/trash.md`). Each
 * directory of volumes has its own `.trash`, so that one rename is enough.
 */

import { randomBytes } from "node:crypto";
import { lstat, readFile, rename, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import pLimit from "p-limit";
import type { SpareSpace } from "#agent/disk/spare-space.ts";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { hasErrorCode, ignoreMissingPath, messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { trashName } from "../../contract/directory-names.ts";
import { defaultTrashMs } from "../../contract/trash-time.ts";
import { isRedundantData } from "../../contract/volume-report.ts";
import type { DiskCalls } from "../disk-calls.ts";
import {
  chooseSetForRemoval,
  isInGrace,
  isOnlyData,
  isTrashedFile,
  sizeOf,
  type TrashEntry,
  type TrashNote,
  timeInTrashMs,
  trashNoteSchema,
  wouldFitAfterEmptying,
} from "./plan.ts";

/** Matches `<id>-<name>` and `<id>-copy-<name>`. The name lets a user recognize the directory in a shell. */
const entryName = /^([0-9a-f]{8})-(copy-)?(.+)$/;
const noteName = /^([0-9a-f]{8})\.json(\.new)?$/;
const removingPrefix = "removing-";
/** An entry's time in the trash is saved only if it has grown by at least this much. */
const savedMsMin = 10_000;

/** The reason why a directory is permanently removed from the trash. */
export type RemovalCause = "expired" | "emptied" | "space";

type NewNote = Omit<TrashNote, "number" | "keptMs" | "timeMs">;

export interface TrashOptions {
  readonly calls: DiskCalls;
  readonly clock: Clock;
  /** Whether this entry is about to be restored into a volume, and so must not be removed. */
  readonly isWanted: (entry: TrashEntry) => boolean;
  /** Whether a halted operation may need this data. Only a person removes it then. */
  readonly isHeld: (entry: TrashEntry) => boolean;
  /** Whether the data from before this update must stay, even on a full disk. */
  readonly isOnTrial: (update: string) => Promise<boolean>;
  readonly onPut: (entry: TrashEntry) => void;
  readonly onRemoved: (entry: TrashEntry, cause: RemovalCause) => void;
}

export class Trash implements SpareSpace {
  readonly #options: TrashOptions;
  readonly #entries = new Map<string, TrashEntry>();
  /** Directories whose removal was interrupted, or has failed. */
  readonly #remains = new Set<string>();
  /** The IDs of files that are on their way back into their claims. */
  readonly #pinned = new Set<string>();
  /** Serializes renames in the trash, which are quick. */
  readonly #renames = pLimit(1);
  /** Serializes removals, which may take minutes. A caller that needs space waits for the one in progress. */
  readonly #removals = pLimit(1);

  constructor(options: TrashOptions) {
    this.#options = options;
  }

  /** The whole directories, the newest first. Only these can become a volume, or tell anything about a claim's data. */
  get entries(): readonly TrashEntry[] {
    return this.entriesAndFiles.filter(({ note }) => !isTrashedFile(note));
  }

  /** Like `entries`, with the single files and folders of claims. */
  get entriesAndFiles(): readonly TrashEntry[] {
    return Array.from(this.#entries.values()).sort((one, other) => other.note.number - one.note.number);
  }

  /** Moves a directory to the trash. A power cut leaves it whole, at its old path or in the trash. */
  async put(directory: string, about: NewNote): Promise<void> {
    await this.putWith(dirname(directory), about, (path) => rename(directory, path));
  }

  /** Adds an entry to the trash of `disk`, and returns its ID. `move` brings the data to the entry's path, or rejects. */
  putWith(disk: string, about: NewNote, move: (path: string) => Promise<void>): Promise<string> {
    const { calls, clock, onPut } = this.#options;
    return this.#renames(async () => {
      await this.#loadEntries(disk);
      if (await makeDirectories(join(disk, trashName), 0o700)) await calls.syncDirectory(disk);
      const id = randomBytes(4).toString("hex");
      const number = 1 + (this.entriesAndFiles[0]?.note.number ?? 0);
      const entry = {
        id,
        disk,
        path: join(disk, trashName, `${id}-${about.isCopy ? "copy-" : ""}${about.name}`),
        note: { ...about, number, keptMs: 0, timeMs: epochMs(clock.now()) },
        isNoteDamaged: false,
        seenMs: clock.monotonicMs(),
      };
      // Ignores a full disk when writing the metadata file, because deleting a claim must still free space.
      await this.#writeNote(entry, entry.note).catch((thrown: unknown) => {
        if (!hasErrorCode(thrown, "ENOSPC") && !hasErrorCode(thrown, "EDQUOT")) throw thrown;
      });
      await move(entry.path);
      this.#entries.set(id, entry);
      await calls.syncDirectory(dirname(entry.path));
      await calls.syncDirectory(disk);
      onPut(entry);
      return id;
    });
  }

  /** Runs `action`, which may move the entry away, while nothing removes that entry. */
  async withPinned<T>(id: string, action: (entry: TrashEntry | undefined) => Promise<T>): Promise<T> {
    this.#pinned.add(id);
    try {
      return await action(await this.#renames(async () => this.#entries.get(id)));
    } finally {
      this.#pinned.delete(id);
    }
  }

  /** Moves the entry `id` to `directory`; by default the newest that came from there. Returns false if there is none. */
  takeBack(directory: string, id?: string): Promise<boolean> {
    const { calls, isWanted } = this.#options;
    const disk = dirname(directory);
    return this.#renames(async () => {
      await this.#loadEntries(disk);
      const cameFromThere = (each: TrashEntry) => each.disk === disk && each.note.name === basename(directory);
      const entry = id === undefined ? this.entries.find(cameFromThere) : this.#entries.get(id);
      if (entry === undefined || isWanted(entry)) return false;
      await rename(entry.path, directory);
      await calls.syncDirectory(disk);
      await calls.syncDirectory(dirname(entry.path));
      await this.#loadEntries(entry.disk);
      return true;
    });
  }

  /** Rereads the trash of a disk. Writes nothing, except to remove metadata files that have no directory. */
  read(disk: string): Promise<void> {
    return this.#renames(() => this.#loadEntries(disk));
  }

  /** Measures and records the size of an entry, which may take minutes. */
  async measure({ id, path }: TrashEntry): Promise<void> {
    const bytes = await this.#options.calls.bytesIn(path);
    await this.#renames(async () => {
      const entry = this.#entries.get(id);
      if (entry === undefined) return;
      const note = { ...entry.note, bytes };
      this.#entries.set(id, { ...entry, note });
      // If the write fails, the size is measured again after a restart.
      await this.#writeNote(entry, note).catch(() => {});
    });
  }

  /** Records for how long each directory has been in the trash. Never rejects: on a full or missing disk, it only stays longer. */
  saveTimes(log: Logger): Promise<void> {
    const { calls, clock } = this.#options;
    const monotonicMs = clock.monotonicMs();
    return this.#renames(async () => {
      const due = this.entriesAndFiles.filter(({ seenMs }) => monotonicMs - seenMs >= savedMsMin);
      for (const [disk, entries] of Map.groupBy(due, (entry) => entry.disk)) {
        try {
          await calls.requireAnswer(disk);
          for (const entry of entries)
            await this.#writeNote(entry, { ...entry.note, keptMs: timeInTrashMs(entry, monotonicMs) });
        } catch (thrown) {
          log.warn("cannot record the times in the trash", { disk, error: messageOf(thrown) });
        }
      }
    });
  }

  remove(id: string, cause: RemovalCause): Promise<void> {
    return this.#removals(() => this.#removeEntry(id, cause));
  }

  /** Resolves when the removals that have begun have freed their space. */
  waitForRemovals(): Promise<void> {
    return this.#removals(async () => {});
  }

  /** Finishes interrupted removals. */
  removeRemains(): Promise<void> {
    return this.#removals(async () => {
      for (const path of this.#remains) await this.#removeTree(path);
    });
  }

  /** The entries on the file system `device` that may be removed for their space. */
  async listRemovable(device: DiskSpace["device"]): Promise<readonly TrashEntry[]> {
    const disks = await this.#findDisksOnDevice(device);
    return this.#listRemovableOn(disks);
  }

  async countBytes(device: DiskSpace["device"]): Promise<number> {
    return (await this.listRemovable(device)).reduce((sum, entry) => sum + sizeOf(entry), 0);
  }

  /** Measures the only data of unknown size among `entries`. Returns whether any size is new. */
  async measureAll(entries: readonly TrashEntry[]): Promise<boolean> {
    let isNew = false;
    for (const entry of entries) isNew = (await this.#measureBeforeRemoval(entry)) || isNew;
    return isNew;
  }

  /**
   * Removes directories on the file system `device` by whole applications, while `isShort` is true and that helps. `bytes`: the
   * space needed. If a directory cannot be removed, tries the others and then rejects.
   */
  removeWhile(
    device: DiskSpace["device"],
    isShort: (space: DiskSpace) => boolean,
    bytes = 0,
    mayGo: (entry: TrashEntry) => boolean = () => true,
  ): Promise<void> {
    const { calls, clock } = this.#options;
    return this.#removals(async () => {
      const disks = await this.#findDisksOnDevice(device);
      const [disk] = disks;
      if (disk === undefined) return;
      const tried = new Set<string>();
      const listRemaining = async () => (await this.#listRemovableOn(disks)).filter(({ id }) => !tried.has(id));
      if (!wouldFitAfterEmptying(bytes, await calls.space(disk), await listRemaining())) return;
      const failures: unknown[] = [];
      for (let space = await calls.space(disk); isShort(space); space = await calls.space(disk)) {
        const remaining = await listRemaining();
        const set = chooseSetForRemoval(remaining.filter(mayGo), { space, isShort, bytes }, clock.monotonicMs());
        if (set[0] === undefined) break;
        // The choice among only data depends on the sizes of all entries.
        if (isOnlyData(set[0], clock.monotonicMs()) && (await this.measureAll(remaining))) continue;
        for (const { id } of set) {
          tried.add(id);
          await this.#removeEntry(id, "space").catch((thrown: unknown) => failures.push(thrown));
        }
      }
      if (failures.length > 0) throw failures[0];
    });
  }

  async #listRemovableOn(disks: readonly string[]): Promise<readonly TrashEntry[]> {
    const { isWanted, isHeld, isOnTrial, clock } = this.#options;
    const removable: TrashEntry[] = [];
    for (const entry of this.entriesAndFiles.filter((each) => disks.includes(each.disk) && !isWanted(each)))
      if (entry.note.update === undefined || !(await isOnTrial(entry.note.update))) removable.push(entry);
    return removable.filter((entry) => !isHeld(entry) && !isInGrace(entry, clock.monotonicMs()));
  }

  /** Measures an entry of unknown size, which may be too small to help. Returns whether its size is new. */
  async #measureBeforeRemoval(entry: TrashEntry): Promise<boolean> {
    const { note } = entry;
    if (note.bytes !== undefined || note.keepMs === 0 || isRedundantData(note)) return false;
    return this.measure(entry).then(
      () => true,
      () => false,
    );
  }

  /** Lists the volumes directories with trash on that file system. Skips those that do not respond. */
  async #findDisksOnDevice(device: DiskSpace["device"]): Promise<readonly string[]> {
    const { calls } = this.#options;
    const found: string[] = [];
    for (const disk of new Set(this.entriesAndFiles.map((entry) => entry.disk))) {
      const space = await calls
        .requireAnswer(disk)
        .then(() => calls.space(disk))
        .catch(() => undefined);
      if (space !== undefined && space.device === device) found.push(disk);
    }
    return found;
  }

  /** Deletes an entry. Renames it first, so that a half-deleted directory cannot be restored after a power cut. */
  async #removeEntry(id: string, cause: RemovalCause): Promise<void> {
    const { calls, isWanted, isHeld, onRemoved } = this.#options;
    const doomed = await this.#renames(async () => {
      const entry = this.#entries.get(id);
      if (entry === undefined || isWanted(entry) || this.#pinned.has(id)) return undefined;
      if (cause !== "emptied" && isHeld(entry)) return undefined;
      // The entry may be a link, whose target does not matter.
      if ((await lstat(entry.path).catch(ignoreMissingPath)) === undefined) return undefined;
      const path = join(dirname(entry.path), removingPrefix + id);
      await rename(entry.path, path);
      this.#entries.delete(id);
      this.#remains.add(path);
      await calls.syncDirectory(dirname(path));
      await this.#loadEntries(entry.disk);
      return { entry, path };
    });
    if (doomed === undefined) return;
    await this.#removeTree(doomed.path);
    onRemoved(doomed.entry, cause);
  }

  async #removeTree(path: string): Promise<void> {
    await this.#options.calls.removeTree(path);
    this.#remains.delete(path);
  }

  async #loadEntries(disk: string): Promise<void> {
    const trash = join(disk, trashName);
    const names = await listDirectory(trash);
    const present = new Set<string>();
    for (const name of names) {
      if (name.startsWith(removingPrefix)) this.#remains.add(join(trash, name));
      const [, id, copy, volume] = entryName.exec(name) ?? [];
      if (id === undefined || volume === undefined) continue;
      present.add(id);
      if (this.#entries.has(id)) continue;
      const note = await readNote(join(trash, `${id}.json`));
      this.#entries.set(id, {
        id,
        disk,
        path: join(trash, name),
        note: note ?? defaultMetadata(volume, copy !== undefined),
        isNoteDamaged: note === undefined,
        seenMs: this.#options.clock.monotonicMs(),
      });
    }
    for (const { id } of this.entriesAndFiles.filter((entry) => entry.disk === disk))
      if (!present.has(id)) this.#entries.delete(id);
    for (const name of names) {
      const [, id] = noteName.exec(name) ?? [];
      if (id !== undefined && !present.has(id)) await unlink(join(trash, name));
    }
  }

  async #writeNote({ id, path, isNoteDamaged }: TrashEntry, note: TrashNote): Promise<void> {
    if (!isNoteDamaged) await this.#options.calls.writeDurably(join(dirname(path), `${id}.json`), JSON.stringify(note));
  }
}

/** Lists the whole directories in the trash of a disk, for another process than the board's. Changes nothing. */
export async function listTrashedOnDisk(disk: string): Promise<readonly Pick<TrashEntry, "id" | "note">[]> {
  const trash = join(disk, trashName);
  const found: Pick<TrashEntry, "id" | "note">[] = [];
  for (const name of await listDirectory(trash)) {
    const [, id, copy, volume] = entryName.exec(name) ?? [];
    if (id === undefined || volume === undefined || isTrashedFile({ name: volume })) continue;
    found.push({
      id,
      note: (await readNote(join(trash, `${id}.json`))) ?? defaultMetadata(volume, copy !== undefined),
    });
  }
  return found;
}

async function readNote(path: string): Promise<TrashNote | undefined> {
  return trashNoteSchema.safeParse(parseJsonOrUndefined(await readFile(path, "utf8").catch(() => ""))).data;
}

/** Builds the metadata for a trashed directory that has no readable one: default retention, sorted as newest. */
function defaultMetadata(name: string, isCopy: boolean): TrashNote {
  return { name, isCopy, reason: "unknown", keepMs: defaultTrashMs, keptMs: 0, number: 2 ** 40 };
}
