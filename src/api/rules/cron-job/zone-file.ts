/** Reads a time zone from a file of the system's zoneinfo, in the format TZif of version 2 or later (RFC 9636). */
import type { TimeZone } from "./time-zone.ts";
import { parseZoneRule } from "./zone-rule.ts";

const headerBytes = 44;
const magic = 0x545a6966;
const typeBytes = 6;

/** Parses a TZif file. Returns undefined if the file is damaged or has another format. */
export function parseZoneFile(bytes: Uint8Array): TimeZone | undefined {
  try {
    return parseTzif(bytes);
  } catch (error) {
    // A RangeError means that the file is truncated.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function parseTzif(bytes: Uint8Array): TimeZone | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  // Skip the first data block, whose 32-bit times are only for old programs.
  const old = readBlockHeader(view, 0, 4);
  const block = old && readBlockHeader(view, old.end, 8);
  if (block === undefined) return undefined;
  const { start, timeCount, end } = block;
  const indexes = start + timeCount * 8;
  const offsetMsOf = (type: number) => view.getInt32(indexes + timeCount + type * typeBytes) * 1000;
  const changes = Array.from({ length: timeCount }, (_, index) => ({
    atMs: Number(view.getBigInt64(start + index * 8)) * 1000,
    offsetMs: offsetMsOf(view.getUint8(indexes + index)),
  }));
  const firstOffsetMs = offsetMsOf(0);
  const [, footer] = /^\n(.*)\n$/.exec(String.fromCharCode(...bytes.subarray(end))) ?? [];
  const afterChanges = footer === undefined ? undefined : parseZoneRule(footer);
  if (afterChanges === undefined) return undefined;
  const lastMs = changes.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
  return (atMs) =>
    atMs >= lastMs
      ? afterChanges(atMs)
      : (changes.findLast((change) => change.atMs <= atMs)?.offsetMs ?? firstOffsetMs);
}

/** Returns the start and end of the data that follows the header at `at`. */
function readBlockHeader(view: DataView, at: number, timeBytes: number) {
  if (view.getUint32(at) !== magic) return undefined;
  const [utFlags = 0, standardFlags = 0, leaps = 0, timeCount = 0, types = 0, letters = 0] = [0, 1, 2, 3, 4, 5].map(
    (index) => view.getUint32(at + 20 + index * 4),
  );
  const start = at + headerBytes;
  const size =
    timeCount * (timeBytes + 1) + types * typeBytes + letters + leaps * (timeBytes + 4) + standardFlags + utFlags;
  return start + size > view.byteLength ? undefined : { start, timeCount, end: start + size };
}
