/** Seals: the checksums that the receiving board records for each file. Later checks find damage by them. Pure. */
import { crc32 } from "node:zlib";
import { computeDigest, type Entry } from "./listing.ts";

export interface Seal {
  /** The checksum of the file's metadata in the copy; or the kind of damage, until the file is sent again. */
  readonly mark: number | "differs" | "unreadable" | undefined;
  /** The checksum of the entry's content and attributes. Both boards compute it in the same way. */
  readonly sum: string | undefined;
}

/** The seal of an entry without checksums, as after a power cut, which may lose the newest. */
export const noSeal: Seal = { mark: undefined, sum: undefined };
/** The value that is used as the checksum of an unreadable file. */
export const unreadable = "unreadable";

/** An entry as it is on the target's disk now. */
export interface Reading {
  readonly mark: number;
  readonly sum: string;
  /** The entry has the same hard links as at the source. */
  readonly isLinkedRight: boolean;
}

/** A parsed line `PATH//MODE UID GID LINKS SIZE MTIME CTIME CTIME_NS`. `mark` is its CRC (directories: up to `GID`). */
export interface Status {
  readonly path: string;
  readonly mark: number;
  /** The file type as one letter, such as `f` or `d`, as in a listing. */
  readonly kind: string;
  readonly links: number;
  readonly size: number;
  readonly modifiedSeconds: number;
}

/** The letters of the file types, indexed by the type bits of a mode. */
const kinds = "?pc?d?b?f?l?s???";

export function statusChecksum(statusLine: string): number {
  return crc32(statusLine);
}

export function parseStatusLine(line: string): Status {
  const pathEnd = line.indexOf("//");
  const [mode = 0, uid, gid, links = 1, size = 0, modifiedSeconds = 0] = line
    .slice(pathEnd + 2)
    .split(" ")
    .map(Number);
  const path = line.slice(0, pathEnd);
  const kind = kinds[mode >> 12] ?? "?";
  const mark = statusChecksum(kind === "d" ? `${path}//${mode} ${uid} ${gid}` : line);
  return { path, mark, kind, links, size, modifiedSeconds };
}

/** Reduces a time to the range that every file system can store: whole seconds from 1901 to 2038. */
export function clampToPortableSeconds(seconds: number): number {
  return Math.min(Math.max(seconds, -(2 ** 31)), 2 ** 31 - 1);
}

/** Describes how the entry's type or size differs from the listing, if at all. */
export function findTypeOrSizeChange(entry: Entry, status: Status): string | undefined {
  if (status.kind !== entry.kind) return "has another type";
  return entry.kind === "f" && status.size !== entry.size ? `has ${status.size} of ${entry.size} bytes` : undefined;
}

/** Whether the file on disk matches the listing in its modification time, and in whether it has hard links. */
export function matchesListing(entry: Entry, status: Status): boolean {
  const listedSeconds = Number.parseInt(entry.stamp.slice(entry.stamp.lastIndexOf(" ") + 1), 10);
  const isLinkedRight = entry.kind !== "f" || entry.links > 1 === status.links > 1;
  return isLinkedRight && clampToPortableSeconds(listedSeconds) === clampToPortableSeconds(status.modifiedSeconds);
}

export interface Verdict {
  readonly seal: Seal;
  /** True if the source file is silently corrupted: the copy has the data that was sent, and no program changed it. */
  readonly isSourceDamaged?: boolean;
}

/**
 * Decides whether the copy or the source of an entry is damaged. Without a seal, a readable source is trusted. `own` is
 * undefined for a missing entry, and `atSource` if the source was not asked or has changed the entry.
 */
export function findDamagedSide(
  entry: Entry,
  seal: Seal,
  own: Reading | undefined,
  atSource: string | undefined,
): Verdict {
  if (own === undefined) return { seal };
  if (own.sum === unreadable) return { seal: { ...seal, mark: "unreadable" } };
  if (!own.isLinkedRight) return { seal: { ...seal, mark: "differs" } };
  const sound = { mark: own.mark, sum: own.sum };
  if (own.sum === atSource) return { seal: sound };
  if (seal.sum !== undefined && own.sum !== seal.sum) return { seal: { ...seal, mark: "differs" } };
  const present = seal.sum === undefined ? seal : sound;
  if (atSource === unreadable) return { seal: present, isSourceDamaged: true };
  // A mismatch does not count as damage if the file may have changed at the source. The next pass sends the file.
  if (atSource === undefined || entry.doubt !== undefined) return { seal: present };
  return seal.sum === undefined
    ? { seal: { mark: "differs", sum: atSource } }
    : { seal: present, isSourceDamaged: true };
}

/** Returns one line for each seal, preceded by a digest of these lines. */
export function formatSeals(seals: readonly Seal[]): string {
  const lines = seals.map(({ mark = "", sum = "" }) => `${mark} ${sum}`).join("\n");
  return `${computeDigest(lines)}\n${lines}`;
}

/** Returns the seals, or undefined if the text is damaged. */
export function parseSeals(text: string): readonly Seal[] | undefined {
  const [digest, ...lines] = text.split("\n");
  if (computeDigest(lines.join("\n")) !== digest) return undefined;
  return lines.map((line) => {
    const [mark, sum] = line.split(" ");
    const isWord = mark === "differs" || mark === "unreadable";
    return { mark: isWord ? mark : mark ? Number(mark) : undefined, sum: sum || undefined };
  });
}
