/** Decides which directories are removed from the trash, and in which order. Pure. */
import { z } from "zod";
import type { DiskSpace } from "../../../../agent/ports/machine.ts";
import { isRedundantData, trashedSchema } from "../../contract/volume-report.ts";

/** The metadata file that is stored beside each directory in the trash. */
export const trashNoteSchema = trashedSchema.omit({ id: true, disk: true }).extend({
  /** A sequence number, because the board's clock may jump. */
  number: z.int(),
  /** How long the directory was in the trash before this process started, counting only running time. */
  keptMs: z.number(),
});
export type TrashNote = z.infer<typeof trashNoteSchema>;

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

export function isExpired(entry: TrashEntry, monotonicMs: number): boolean {
  return timeInTrashMs(entry, monotonicMs) >= entry.note.keepMs;
}

/** Sorts for freeing space: first expired entries, then data that the fleet has elsewhere, then the oldest. */
export function sortForRemoval(entries: readonly TrashEntry[], monotonicMs: number): TrashEntry[] {
  const rankOf = (entry: TrashEntry) => (isExpired(entry, monotonicMs) ? 0 : isRedundantData(entry.note) ? 1 : 2);
  return entries.toSorted((one, other) => rankOf(one) - rankOf(other) || one.note.number - other.note.number);
}

/** The trash leaves this much of a disk free, for programs that write faster than the trash is checked. */
const reserve = { share: 0.1, bytesMax: 10e9 };

/** Whether the disk lacks its reserve of bytes or of inodes, once `bytes` more are on it. */
export function isBelowFreeSpaceReserve({ sizeBytes, freeBytes, inodes }: DiskSpace, bytes = 0): boolean {
  const lacksInodes = inodes !== undefined && inodes.free < reserve.share * inodes.total;
  return lacksInodes || freeBytes - bytes < Math.min(reserve.share * sizeBytes, reserve.bytesMax);
}

/** Whether `bytes` would fit after removing these entries. An entry of unknown size counts as large enough. */
export function wouldFitAfterEmptying(
  bytes: number,
  { freeBytes }: DiskSpace,
  entries: readonly TrashEntry[],
): boolean {
  return entries.reduce((sum, { note }) => sum + (note.bytes ?? Number.POSITIVE_INFINITY), freeBytes) >= bytes;
}
