/** The cheap check: compares the names and metadata of a copy's files with its listing and recorded checksums. */
import { type Entry, formatEntry, sortsBefore } from "../../../board/transfer/listing.ts";
import {
  findDamagedSide,
  findTypeOrSizeChange,
  matchesListing,
  parseStatusLine,
  type Status,
  statusChecksum,
} from "../../../board/transfer/seal.ts";
import { Findings } from "./findings.ts";
import { type Reader, readCopyEntries } from "./read-entries.ts";
import type { RepairListing } from "./repair-listing.ts";
import type { SealedEntry, SealedListing } from "./sealed-listing.ts";
import { walkCopy, walkCopySorted } from "./walk-copy.ts";

export interface QuickCheck {
  /** True if every file has its recorded metadata, and there is no extra file. */
  readonly isAsSealed: boolean;
  readonly lacksSums: boolean;
}

/** Compares the sum of the files' metadata checksums with the recorded sum. Needs no sorting and writes nothing. */
export async function compareStatusChecksums(listing: SealedListing, signal: AbortSignal): Promise<QuickCheck> {
  let balance = 0;
  let isAsSealed = true;
  let lacksSums = false;
  for (const digest of listing.record.pages) {
    signal.throwIfAborted();
    const seals = (await listing.readPage(digest)) && (await listing.readSeals(digest));
    if (seals === undefined) return { isAsSealed: false, lacksSums: true };
    for (const { mark, sum } of seals) {
      if (typeof mark === "number") balance = (balance + mark) % 2 ** 48;
      else isAsSealed = false;
      lacksSums ||= sum === undefined;
    }
  }
  for await (const lines of walkCopy(listing.place.files, signal))
    for (const line of lines) balance = (balance + 2 ** 48 - statusChecksum(line)) % 2 ** 48;
  return { isAsSealed: isAsSealed && balance === 0, lacksSums };
}

export interface Inspection {
  readonly scratchDirectory: string;
  /** Receives the listing that makes the source repair the copy. */
  readonly repair?: RepairListing;
  /** If true, the source must also compare the files that have no recorded checksum, block by block. */
  readonly distrustsUnsummed?: boolean;
}

/** Describes any damage in the copy. A file with changed metadata is read; if intact, its checksums are renewed. */
export async function inspectCopy(
  listing: SealedListing,
  { scratchDirectory, repair, distrustsUnsummed = false }: Inspection,
  reader: Reader,
): Promise<string | undefined> {
  const damage = new Findings();
  const lines = walkCopySorted(listing.place.files, scratchDirectory, reader.signal);
  const next = async () => {
    const { value } = await lines.next();
    return value === undefined ? undefined : parseStatusLine(value);
  };
  try {
    let real = await next();
    let isListLost = false;
    for (const digest of listing.record.pages) {
      const page = await listing.read(digest);
      if (page === undefined) {
        damage.addText("its list of files is damaged");
        repair?.markLost(digest);
        isListLost = true;
        continue;
      }
      const sealed: SealedEntry[] = [];
      for (const listed of page) {
        const { entry } = listed;
        for (; real !== undefined && sortsBefore(real, entry); real = await next())
          await recordExtraEntry(real, isListLost);
        isListLost = false;
        const status = real?.path === entry.path ? real : undefined;
        if (status !== undefined) real = await next();
        const { seal, fault } = await inspectEntry(listing, listed, status, reader);
        sealed.push({ entry, seal });
        if (fault !== undefined) damage.add(entry.path, fault);
        // A wrong directory time is corrected, but does not count as damage.
        const hasOtherTime = status?.kind === "d" && !matchesListing(entry, status);
        const isWanted = fault !== undefined || hasOtherTime || (distrustsUnsummed && seal.sum === undefined);
        const doubt = seal.mark === "unreadable" ? "unknown" : chooseRepairMode(status);
        await repair?.add(formatEntry(entry, isWanted ? doubt : entry.doubt), isWanted);
      }
      await repair?.endPage(digest);
      await listing.write(digest, sealed);
    }
    for (; real !== undefined; real = await next()) await recordExtraEntry(real, isListLost);
    await repair?.endPage(undefined);
  } finally {
    await lines.return(undefined);
  }
  return damage.text;

  /** Records a file that is not in the listing, so that the source removes or replaces it. */
  async function recordExtraEntry(status: Status, mayBeListed: boolean): Promise<void> {
    if (!mayBeListed) damage.add(status.path, "does not belong there");
    await repair?.add(`${status.path}//${status.kind} 0 1 0 0 0 ?${chooseRepairMode(status)}`, true);
  }
}

/** Chooses how the source repairs an entry: only the changed blocks (`outdated`), or in full (`unknown`). */
function chooseRepairMode(status: Status | undefined): NonNullable<Entry["doubt"]> {
  return status?.kind === "f" && status.links === 1 ? "outdated" : "unknown";
}

async function inspectEntry(
  { place }: SealedListing,
  { entry, seal }: SealedEntry,
  status: Status | undefined,
  reader: Reader,
): Promise<{ readonly seal: SealedEntry["seal"]; readonly fault?: string }> {
  if (status === undefined) return { seal, fault: "is missing" };
  const difference = findTypeOrSizeChange(entry, status);
  if (difference !== undefined) return { seal, fault: difference };
  if (seal.mark === status.mark) return { seal };
  if (seal.mark === undefined && (entry.kind === "d" || matchesListing(entry, status)))
    return { seal: { ...seal, mark: status.mark } };
  const mayBeSound = typeof seal.mark === "number" && seal.sum !== undefined;
  const [reading] = mayBeSound ? await readCopyEntries(place, [entry], reader, "disk") : [];
  const judged = findDamagedSide(entry, seal, reading, undefined).seal;
  if (reading !== undefined && typeof judged.mark === "number") return { seal: judged };
  return { seal: judged, fault: judged.mark === "unreadable" ? "cannot be read" : "differs" };
}
