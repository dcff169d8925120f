/** Decides which directories are removed from the trash, and in which order. Pure. */

import { z } from "zod";
import type { FreeSpace } from "#agent/disk/free-space.ts";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { trashedFilePrefix } from "../../contract/directory-names.ts";
import { comparePositions } from "../../contract/position.ts";
import { sortByPenalties } from "../../contract/suited-boards.ts";
import { findApplicationOfOrigin } from "../../contract/volume-origin.ts";
import { isRedundantData, trashedSchema } from "../../contract/volume-report.ts";

/** The metadata file that is stored beside each directory in the trash. */
export const trashNoteSchema = trashedSchema.omit({ id: true, disk: true }).extend({
  /** A sequence number, because the board's clock may jump. */
  number: z.int(),
  /** How long the directory was in the trash before this process started, counting only running time. */
  keptMs: z.number(),
  /** For one file or folder of a claim: where it was. */
  file: z.object({ path: z.string(), kind: z.string(), claimUid: z.string() }).optional(),
});
export type TrashNote = z.infer<typeof trashNoteSchema>;

/** Whether the entry is one file or folder of a claim. Its name tells, because a note may be lost. */
export function isTrashedFile({ name }: Pick<TrashNote, "name">): boolean {
  return name.startsWith(trashedFilePrefix);
}

export interface TrashEntry {
  readonly id: string;
  /** The volumes directory whose trash has the entry. */
  readonly disk: string;
  readonly path: string;
  readonly note: TrashNote;
  /** True if the entry's metadata file cannot be read. That file is then never overwritten. */
  readonly isNoteDamaged: boolean;
  /** When this process first saw the entry, by the monotonic clock. */
  readonly seenMs: number;
}

/** The entry's time in the trash. Only the board's running time counts, because its clock may jump forward. */
export function timeInTrashMs({ note, seenMs }: TrashEntry, monotonicMs: number): number {
  return note.keptMs + monotonicMs - seenMs;
}

const saveIntervalMs = { min: 15 * 60_000, max: 2 * 3_600_000 };

/**
 * Whether to save the times in the trash, which a power cut would lose. The intervals double, so that a board that has power
 * only for an hour a day counts most of that, and one that is always on writes rarely. Both times count from the start.
 */
export function isSaveDue(savedMs: number, nowMs: number): boolean {
  return nowMs - savedMs >= Math.min(Math.max(savedMs, saveIntervalMs.min), saveIntervalMs.max);
}

export function isExpired(entry: TrashEntry, monotonicMs: number): boolean {
  return timeInTrashMs(entry, monotonicMs) >= entry.note.keepMs;
}

/** Whether somebody may still want the entry, and the fleet has its data nowhere else. */
export function isOnlyData(entry: TrashEntry, monotonicMs: number): boolean {
  return !isExpired(entry, monotonicMs) && !isRedundantData(entry.note);
}

/** For this long, the only data of a claim stays however full its disk is, so that a person can notice a mistake. */
const graceMs = 24 * 3_600_000;

export function isInGrace(entry: TrashEntry, monotonicMs: number): boolean {
  return isOnlyData(entry, monotonicMs) && !isTrashedFile(entry.note) && timeInTrashMs(entry, monotonicMs) < graceMs;
}

/**
 * Sorts for freeing space: first expired entries, then data that the fleet has elsewhere, then the oldest of the namespace
 * that has most in the trash. Among these, an entry stays as long as an older state of the same data that came later.
 */
function sortForRemoval(entries: readonly TrashEntry[], monotonicMs: number): TrashEntry[] {
  const rankOf = (entry: TrashEntry) => (isExpired(entry, monotonicMs) ? 0 : isRedundantData(entry.note) ? 1 : 2);
  const turnOf = ({ note }: TrashEntry) => {
    const older = entries.filter((other) => comparePositions(other.note.position, note.position) === "older");
    return Math.max(note.number, ...older.map((other) => other.note.number + 0.5));
  };
  const byAge = sortByPenalties(entries, (entry) => [rankOf(entry), turnOf(entry), entry.note.position?.counter ?? 0]);
  const namespaceBytes = sumByNamespace(byAge.filter((entry) => isOnlyData(entry, monotonicMs)));
  return [...sortByPenalties(byAge, (entry) => [rankOf(entry), -(namespaceBytes.get(entry) ?? 0)])];
}

/** For each entry, the bytes that its namespace still has when the entries before it have gone. */
function sumByNamespace(sorted: readonly TrashEntry[]): ReadonlyMap<TrashEntry, number> {
  const sums = new Map<string | undefined, number>();
  const namespaceBytes = new Map<TrashEntry, number>();
  for (const entry of sorted.toReversed()) {
    const namespace = entry.note.origin?.namespace;
    const sum = (sums.get(namespace) ?? 0) + sizeOf(entry);
    sums.set(namespace, sum);
    namespaceBytes.set(entry, sum);
  }
  return namespaceBytes;
}

export interface Shortage {
  readonly space: DiskSpace;
  readonly isShort: (space: DiskSpace) => boolean;
  /** The size of data that must fit on the disk, or 0. */
  readonly bytes: number;
}

/** Below this share of its disk, a directory is no relief for programs that have run out of space. */
export const reliefShareMin = 0.01;

/**
 * Chooses the next entry to remove from a disk that is short of space. The only data of a claim goes only if that helps:
 * if it is needed to end the shortage, or to make `bytes` fit, or if it at least doubles the free space.
 */
export function chooseForRemoval(
  entries: readonly TrashEntry[],
  { space, isShort, bytes }: Shortage,
  monotonicMs: number,
): TrashEntry | undefined {
  const sorted = sortForRemoval(entries, monotonicMs);
  const [first] = sorted;
  if (first === undefined || isExpired(first, monotonicMs) || isRedundantData(first.note)) return first;
  const reliefBytesMin = Math.max(space.freeBytes, reliefShareMin * space.sizeBytes);
  return (
    findFirstNeeded(sorted, space, isShort) ??
    findFirstNeeded(sorted, space, ({ freeBytes }) => freeBytes < bytes) ??
    sorted.find((entry) => sizeOf(entry) >= reliefBytesMin)
  );
}

/** The claims of one deletion reach the trash within this time, even if a pod is slow to end. */
const deletionMsMax = 3_600_000;

/**
 * Groups the entries that are of use only together: the claims that were deleted with one application, or kept for one
 * update. Every other entry is alone.
 */
export function groupByApplication(entries: readonly TrashEntry[], monotonicMs: number): TrashEntry[][] {
  const keyOf = (entry: TrashEntry) => {
    const { origin, reason, isCopy = false, update } = entry.note;
    const owner = update ?? (reason === "deleted" ? findApplicationOfOrigin(origin) : undefined);
    if (owner === undefined || isTrashedFile(entry.note) || !isOnlyData(entry, monotonicMs)) return entry.id;
    return `${origin?.namespace} ${owner} ${isCopy}`;
  };
  const sets: TrashEntry[][] = [];
  const oldestFirst = entries.toSorted((one, other) => one.note.number - other.note.number);
  for (const alike of Map.groupBy(oldestFirst, keyOf).values()) {
    let set: TrashEntry[] = [];
    for (const entry of alike) {
      const isOfLaterDeletion = (earlier: TrashEntry) =>
        earlier.note.origin?.claim === entry.note.origin?.claim ||
        timeInTrashMs(earlier, monotonicMs) - timeInTrashMs(entry, monotonicMs) > deletionMsMax;
      if (set.some(isOfLaterDeletion)) set = [];
      if (set.length === 0) sets.push(set);
      set.push(entry);
    }
  }
  return sets;
}

/** Like `chooseForRemoval`, but chooses among whole applications, so that no half of one stays. */
export function chooseSetForRemoval(
  entries: readonly TrashEntry[],
  shortage: Shortage,
  monotonicMs: number,
): readonly TrashEntry[] {
  const sets = new Map<TrashEntry, readonly TrashEntry[]>();
  for (const set of groupByApplication(entries, monotonicMs)) {
    const last = set.at(-1);
    if (last !== undefined) sets.set({ ...last, note: { ...last.note, bytes: sizeOfAll(set) } }, set);
  }
  const chosen = chooseForRemoval([...sets.keys()], shortage, monotonicMs);
  return (chosen && sets.get(chosen)) ?? [];
}

/** Takes entries in their order until the shortage ends, and spares those that are not needed for that after all. */
function findFirstNeeded(
  sorted: readonly TrashEntry[],
  space: DiskSpace,
  isShort: Shortage["isShort"],
): TrashEntry | undefined {
  const isEnough = (removed: readonly TrashEntry[]) => !isShort(spaceWithout(removed, space));
  const last = sorted.findIndex((_, index) => isEnough(sorted.slice(0, index + 1)));
  let needed = sorted.slice(0, last + 1);
  for (const entry of needed.toReversed()) {
    const others = needed.filter((each) => each !== entry);
    if (isEnough(others)) needed = others;
  }
  return needed[0];
}

/** The trash counts no inodes. Each file takes at least this much of its directory, which bounds their number. */
const bytesPerInodeMin = 16;

export function spaceWithout(removed: readonly TrashEntry[], space: DiskSpace): DiskSpace {
  const bytes = sizeOfAll(removed);
  const { inodes } = space;
  return {
    ...space,
    freeBytes: space.freeBytes + bytes,
    ...(inodes !== undefined && { inodes: { ...inodes, free: inodes.free + bytes / bytesPerInodeMin } }),
  };
}

/** An entry whose size cannot be measured counts as large enough. */
export function sizeOf({ note }: TrashEntry): number {
  return note.bytes ?? Number.POSITIVE_INFINITY;
}

export function sizeOfAll(entries: readonly TrashEntry[]): number {
  return entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}

/** Whether `bytes` would fit after removing these entries. */
export function wouldFitAfterEmptying(bytes: number, space: DiskSpace, entries: readonly TrashEntry[]): boolean {
  return spaceWithout(entries, space).freeBytes >= bytes;
}

/**
 * The space that the board reports; undefined while the disk could take all its volumes a second time. It is rounded down,
 * and `before` stays while it is about right, because each change is a write on the voters.
 */
export function chooseReportedSpace(
  freeSpace: FreeSpace,
  space: DiskSpace,
  claimedBytes: number,
  before: number | undefined,
): number | undefined {
  const spareBytes = freeSpace.spareBytes(space);
  const roundingBytes = 0.02 * space.sizeBytes;
  if (before !== undefined && before <= spareBytes && spareBytes < Math.max(4 * before, roundingBytes)) return before;
  if (spareBytes > Math.max(claimedBytes, roundingBytes)) return undefined;
  return spareBytes < 1 ? 0 : 2 ** Math.floor(Math.log2(spareBytes));
}

/** Whether a volume's `beginWithAnnotation` names the entry: by its ID, or as the data of a deleted volume. */
export function isOrdered({ id, note }: TrashEntry, order: string | undefined): boolean {
  return order === id || (order === note.name && note.reason === "deleted" && note.isCopy !== true);
}
