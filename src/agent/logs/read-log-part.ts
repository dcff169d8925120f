/**
 * Reads the part of a log that begins at a known line, or lies between two ages. An engine would compare each line's date,
 * and so drop or add lines around a step of the clock. Here a first read finds the place, and a second one sends the lines.
 */
import type { Clock } from "#lib/clock.ts";
import type { RuntimeLogOptions } from "../ports/runtime.ts";
import { countOlderLines, readLogClock } from "./log-ages.ts";

export interface LogPart extends RuntimeLogOptions {
  /** The timestamp of the first line. A log without such a line is read from its start. */
  readonly fromLine?: string | undefined;
  readonly sinceAgeMs?: number | undefined;
  readonly untilAgeMs?: number | undefined;
}

type Chunks = AsyncIterable<Uint8Array>;

/** An engine finds a log's last lines at once, so the search begins with few of them. */
const searchedLines = [64, 2_048, 65_536, Number.POSITIVE_INFINITY];
const timestamp = /^(\d{4}-\d\d-\d\dT[\d:]{8}(?:\.\d{1,3})?)(\d*)(Z|[+-]\d\d:\d\d) /;
const timestampLengthMax = 36;

/** `sinceMs` counts only if the part has no other bound. */
export async function* readLogPart(
  read: (options: RuntimeLogOptions) => Chunks,
  { fromLine, sinceAgeMs, untilAgeMs, ...options }: LogPart,
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  if ((fromLine ?? sinceAgeMs ?? untilAgeMs) === undefined) return yield* read(options);
  const { tailLines = Number.POSITIVE_INFINITY } = options;
  const startedMs = clock.monotonicMs();
  for (const searched of searchedLines) {
    const count = Math.min(searched, tailLines);
    const last = {
      ...options,
      timestamps: true,
      sinceMs: undefined,
      tailLines: Number.isFinite(count) ? count : undefined,
    };
    const datesMs: number[] = [];
    for await (const pieces of splitAtLines(read({ ...last, follow: false })))
      for (const { dateMs } of pieces) if (dateMs !== undefined) datesMs.push(dateMs);
    const countOlder = (ageMs: number) =>
      countOlderLines(datesMs, ageMs + clock.monotonicMs() - startedMs, readLogClock(clock));
    const start =
      fromLine === undefined ? countOlder(sinceAgeMs ?? Number.POSITIVE_INFINITY) : findLine(datesMs, fromLine);
    const isWhole = datesMs.length < count || count === tailLines;
    if (start === 0 && !isWhole) continue;
    const place = {
      before: new Set(datesMs.slice(0, start)),
      beforeMax: start,
      count: untilAgeMs === undefined ? Number.POSITIVE_INFINITY : countOlder(untilAgeMs) - start,
      // The log may have grown, so a read of its last lines has to begin with one that is not wanted.
      mustOverlap: start > 0 && count < tailLines,
    };
    const lines = read(start === 0 ? { ...last, tailLines: options.tailLines } : last);
    if (yield* sendLines(lines, place, options.timestamps)) return;
  }
}

/** The index of the line with this timestamp, or of the first of several; 0 if there is none. */
function findLine(datesMs: readonly number[], line: string): number {
  const wantedMs = parseTimestamp(`${line} `)?.dateMs;
  return Math.max(
    0,
    datesMs.findLastIndex((dateMs, index) => dateMs === wantedMs && datesMs[index - 1] !== wantedMs),
  );
}

interface Place {
  /** The dates of the lines before the part. */
  readonly before: ReadonlySet<number>;
  /** A clock that has gone back may repeat one of them. */
  readonly beforeMax: number;
  readonly count: number;
  readonly mustOverlap: boolean;
}

/** Returns false, without a line, if the overlap is missing. */
async function* sendLines(chunks: Chunks, place: Place, hasTimestamps: boolean): AsyncGenerator<Uint8Array, boolean> {
  let { mustOverlap } = place;
  let skipped = 0;
  let begun = 0;
  for await (const pieces of splitAtLines(chunks)) {
    let wanted = "";
    for (const { dateMs, stamp, text } of pieces) {
      if (dateMs !== undefined) {
        if (begun === 0 && skipped < place.beforeMax && place.before.has(dateMs)) skipped += 1;
        else begun += 1;
      }
      if (mustOverlap && begun > 0) return false;
      mustOverlap = false;
      if (begun > 0 && begun <= place.count) wanted += hasTimestamps ? stamp + text : text;
    }
    if (wanted !== "") yield Buffer.from(wanted, "latin1");
    if (begun > place.count) break;
  }
  return true;
}

/** The start of a line, or without a date its continuation. It has one character for each byte. */
interface Piece {
  readonly dateMs?: number;
  readonly stamp: string;
  readonly text: string;
}

/** Holds back no more than an incomplete timestamp, because a line may be long, or wait for its end. */
async function* splitAtLines(chunks: Chunks): AsyncGenerator<readonly Piece[]> {
  let held = "";
  let isAtStart = true;
  for await (const { buffer, byteOffset, length } of chunks) {
    const all = held + Buffer.from(buffer, byteOffset, length).toString("latin1");
    const pieces: Piece[] = [];
    held = "";
    for (const text of all.match(/[^\n]*\n|[^\n]+/g) ?? []) {
      const start = isAtStart ? parseTimestamp(text) : undefined;
      const hasEnd = text.endsWith("\n");
      if (isAtStart && start === undefined && !hasEnd && text.length < timestampLengthMax) held = text;
      else {
        pieces.push(start ?? { stamp: "", text });
        isAtStart = hasEnd;
      }
    }
    yield pieces;
  }
}

/** The date keeps its microseconds, so that it tells lines apart. */
function parseTimestamp(line: string): Piece | undefined {
  const [stamp, time, digits, zone] = timestamp.exec(line) ?? [];
  if (stamp === undefined) return undefined;
  return { dateMs: Date.parse(`${time}${zone}`) + Number(`0.${digits}`), stamp, text: line.slice(stamp.length) };
}
