/**
 * Converts the engine's timestamped log entries to lines, and corrects two engine problems. A line over 16 KiB is
 * stored in pieces, each with a timestamp, and the last without its line feed. And after a log rotation, a client that
 * follows the log receives the start of the new file twice.
 */
import { type GapCheck, gapNotice } from "#agent/logs/log-file.ts";
import { fnv1a } from "#lib/fnv.ts";
import type { EngineFrame } from "./demultiplex.ts";

/** The length of a UTC timestamp such as `2026-01-02T03:04:05.123456789Z `. */
const stampBytes = 31;
const letterZ = 0x5a;
/** The length of a local timestamp such as `2026-01-02T08:49:05.123456789+05:45 `. */
const localStampBytes = 36;
const lineFeed = Uint8Array.of(10);
/** The size of the pieces into which the engine splits a long line. */
const pieceBytes = 16 * 1024;
/** How many recent lines are remembered to find duplicates. A lagging engine repeats one file, which has fewer. */
const knownMax = 2 ** 17;
const damaged = Buffer.from("[the engine cannot read the rest of this log: a power cut may have damaged it]\n");

export interface LineOptions {
  readonly follow: boolean;
  readonly timestamps: boolean;
  readonly isVerbatim?: boolean;
  readonly isAfterGap?: GapCheck | undefined;
}

interface Place {
  /** The timestamp and the first entry of the last line that was output. */
  stamp: string;
  entry: Uint8Array;
  isInLine: boolean;
  isRepeated: boolean;
  readonly known: RecentTimestamps;
}

/** The hashes of the last timestamps, in a ring that grows until it is full. */
class RecentTimestamps {
  #ring = new Uint32Array(256);
  #count = 0;
  /** The index of the last match. The next repeated line usually follows it. */
  #found = -1;

  add(stamp: string): void {
    if (this.#count === this.#ring.length && this.#count < knownMax) {
      const before = this.#ring;
      this.#ring = new Uint32Array(2 * before.length);
      this.#ring.set(before);
    }
    this.#ring[this.#count % knownMax] = fnv1a(stamp);
    this.#count += 1;
  }

  has(stamp: string): boolean {
    const hash = fnv1a(stamp);
    const next = (this.#found + 1) % knownMax;
    this.#found = this.#ring[next] === hash ? next : this.#ring.indexOf(hash);
    return this.#found >= 0;
  }
}

export class LogLines {
  readonly #options: LineOptions;
  readonly #places = { 1: newChannelState(), 2: newChannelState() };
  #last: Uint8Array = Buffer.from("1970-01-01T00:00:00.000000000Z ");

  constructor(options: LineOptions) {
    this.#options = options;
  }

  /** Converts one log entry to the bytes to output. */
  convertFrame({ channel, bytes: entry, isFailure }: EngineFrame): Uint8Array[] {
    const before = this.#last;
    if (isFailure) return this.#formatNotice(damaged, before);
    const place = this.#places[channel];
    const bytes = withTimeInUtc(entry);
    this.#last = bytes;
    const text = bytes.subarray(stampBytes);
    const hasEnd = text.at(-1) === lineFeed[0];
    const isStart = !place.isInLine;
    if (isStart && this.#options.follow) recordLine(place, bytes);
    place.isInLine = !hasEnd && text.length >= pieceBytes;
    if (place.isRepeated) return [];
    const part = isStart && this.#options.timestamps ? bytes : text;
    const parts = hasEnd || place.isInLine || this.#options.isVerbatim === true ? [part] : [part, lineFeed];
    const isAfterGap = isStart && this.#options.isAfterGap?.(place.stamp.trimEnd());
    return isAfterGap ? [...this.#formatNotice(Buffer.from(gapNotice), before), ...parts] : parts;
  }

  #formatNotice(text: Uint8Array, entryBefore: Uint8Array): Uint8Array[] {
    return this.#options.timestamps ? [entryBefore.subarray(0, stampBytes), text] : [text];
  }
}

/** Converts an entry's timestamp to UTC. Docker before 24.0.8 writes local time. */
function withTimeInUtc(entry: Uint8Array): Uint8Array {
  if (entry[stampBytes - 2] === letterZ) return entry;
  const stamp = Buffer.from(entry.subarray(0, localStampBytes)).toString("latin1").trimEnd();
  const time = new Date(stamp.slice(0, 19) + stamp.slice(29)).toISOString();
  return Buffer.concat([Buffer.from(`${time.slice(0, 19)}${stamp.slice(19, 29)}Z `), entry.subarray(localStampBytes)]);
}

function newChannelState(): Place {
  return { stamp: "", entry: new Uint8Array(0), isInLine: false, isRepeated: false, known: new RecentTimestamps() };
}

/** Records a line, or marks it as a duplicate if its timestamp is not new and was seen before. */
function recordLine(place: Place, entry: Uint8Array): void {
  const stamp = readTimestamp(entry);
  const isBack =
    stamp < place.stamp || (stamp === place.stamp && (place.isRepeated || hasSameBytes(entry, place.entry)));
  place.isRepeated = isBack && place.known.has(stamp);
  if (place.isRepeated) return;
  place.entry = entry;
  place.stamp = stamp;
  place.known.add(stamp);
}

function hasSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

function readTimestamp(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, stampBytes)).toString("latin1");
}
