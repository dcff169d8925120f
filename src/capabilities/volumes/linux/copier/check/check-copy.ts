/** The checks that a board makes of its copy without contacting the source (`docs/design/verified-copies.md`). */
import { crc32 } from "node:zlib";
import { type Clock, delay } from "#lib/clock.ts";
import type { CopyHealth, EntryRange } from "../../../board/transfer/ports.ts";
import { findDamagedSide } from "../../../board/transfer/seal.ts";
import type { Place } from "../target/place.ts";
import { compareStatusChecksums, inspectCopy } from "./inspect-copy.ts";
import { type Reader, readCopyEntries } from "./read-entries.ts";
import { verifyContent } from "./read-through.ts";
import type { SealedEntry, SealedListing } from "./sealed-listing.ts";

/** The read rate of background checks: a fifth of a slow SD card's rate, and enough for 2 TB a week. */
const slowBytesPerMs = 4_000;

export interface Checker extends Reader {
  /** Makes the directory for temporary files, and returns it. */
  scratchDirectory(): Promise<string>;
}

/** Checks the metadata of a copy's files, which is cheap. Also reports damage that earlier reads have marked. */
export async function checkCopyHealth(listing: SealedListing, checker: Checker): Promise<CopyHealth> {
  const { isAsSealed, lacksSums } = await compareStatusChecksums(listing, checker.signal);
  if (isAsSealed) return { damage: undefined, lacksSums };
  const scratchDirectory = await checker.scratchDirectory();
  return { damage: await inspectCopy(listing, { scratchDirectory }, checker), lacksSums };
}

/** Verifies the checksums of as many files as can be read within `limitMs`. */
export async function verifyContentWithin(
  listing: SealedListing,
  limitMs: number,
  clock: Clock,
  reader: Reader,
): Promise<void> {
  const limit = new AbortController();
  const cancel = clock.after(limitMs, () => limit.abort());
  const signal = AbortSignal.any([reader.signal, limit.signal]);
  try {
    await verifyContent(listing, { isWanted: ({ seal }) => seal.sum !== undefined }, { ...reader, signal });
  } catch (thrown) {
    if (thrown !== limit.signal.reason) throw thrown;
  } finally {
    cancel();
  }
}

/** Lists the entries whose path hash is in the range. Skips symbolic links: reading one writes its access time. */
export async function listEntriesInRange(listing: SealedListing, { from, length }: EntryRange): Promise<SealedEntry[]> {
  const isDue = ({ entry, seal }: SealedEntry) =>
    seal.sum !== undefined && entry.kind !== "l" && (crc32(entry.path) / 2 ** 32 - from + 1) % 1 < length;
  const due: SealedEntry[] = [];
  for (const digest of listing.record.pages) {
    const page = (await listing.read(digest)) ?? [];
    // An entry's strings are slices of its page. Without the clone they would keep the whole listing in memory.
    due.push(...structuredClone(page.filter(isDue)));
  }
  return due;
}

/** Reads files at a limited rate, and returns those that look damaged. Recheck them: updates continue meanwhile. */
export async function findSuspectPathsSlowly(
  place: Place,
  due: readonly SealedEntry[],
  clock: Clock,
  reader: Reader,
): Promise<ReadonlySet<string>> {
  let owedMs = 0;
  const pace = async (bytes: number) => {
    await reader.pace(bytes);
    owedMs += bytes / slowBytesPerMs;
    if (owedMs < 100) return;
    const waitMs = owedMs;
    owedMs = 0;
    await delay(clock, waitMs, reader.signal);
  };
  const entries = due.map(({ entry }) => entry);
  const readings = await readCopyEntries(place, entries, { ...reader, pace }, "disk");
  const looksDamaged = ({ entry, seal }: SealedEntry, index: number) =>
    typeof findDamagedSide(entry, seal, readings[index], undefined).seal.mark === "string";
  return new Set(due.filter(looksDamaged).map(({ entry }) => entry.path));
}
