/**
 * Reads the engines' log files. They have one entry for each line, or for each piece of a longer one: Docker's are JSON
 * objects, and Podman's have the text format of the Container Runtime Interface.
 */
import { createReadStream } from "node:fs";
import type { RuntimeLogOptions } from "../ports/runtime.ts";

/** The length limit of a log entry. No valid entry reaches it, even with every byte escaped. */
const entryLengthMax = 128 * 1024;
/** The limit for a line joined from pieces; the rest becomes a new line. */
const lineLengthMax = 1024 * 1024;
/** An encoding with one character per byte. An entry may end inside a character, and a log need not be UTF-8. */
const bytewise = "latin1";
/** Matches a CRI log entry: `2026-01-02T08:49:05.123456789+05:45 stdout F text`. `P` marks a partial line. */
const textEntry = /^\0*(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)) (stdout|stderr) ([FP]) /;

export const gapNotice = "[lines are missing here: the container wrote faster than this log was read]\n";

/** Gets the time of each line, and returns whether lines are missing before it. */
export type GapCheck = (time: string) => boolean;

type Options = Omit<RuntimeLogOptions, "follow"> & { readonly isAfterGap?: GapCheck | undefined };
type Chunks = AsyncIterable<Uint8Array>;

interface Line {
  readonly time: string;
  readonly log: string;
}

/** Reads one log from its files. `paths` lists the oldest file first. */
export function readLogFiles(paths: readonly string[], options: Options): AsyncGenerator<Uint8Array> {
  async function* readWrittenChunks(): Chunks {
    for (const path of paths) {
      yield* createReadStream(path);
      // Add a line break, because the file may end in the middle of an entry.
      yield Buffer.from("\n");
    }
  }
  return readLog(readWrittenChunks, options, readWrittenChunks());
}

/**
 * Yields the lines in `entries`, skipping entries that a power cut has damaged. `written` reads the log as it is now;
 * `entries` starts with the same data and may follow the log.
 */
export async function* readLog(written: () => Chunks, options: Options, entries: Chunks): AsyncGenerator<Uint8Array> {
  let skipped = 0;
  if (options.tailLines !== undefined) {
    // Counts the lines first, so that none has to stay in memory.
    for await (const lines of parseLogLines(written(), options)) skipped += lines.length;
    skipped = Math.max(0, skipped - options.tailLines);
  }
  const stamp = (time: string) => (options.timestamps ? `${toUtcTimestamp(time)} ` : "");
  let lastTime = "";
  for await (const lines of parseLogLines(entries, options)) {
    const shown = lines.slice(skipped).map(({ time, log }) => {
      const notice = options.isAfterGap?.(time) ? `${stamp(lastTime)}${gapNotice}` : "";
      const end = log.endsWith("\n") || options.isVerbatim === true ? "" : "\n";
      lastTime = time;
      return `${notice}${stamp(time)}${log}${end}`;
    });
    skipped = Math.max(0, skipped - lines.length);
    if (shown.length > 0) yield Buffer.from(shown.join(""), bytewise);
  }
}

/** Converts the engine's timestamped log lines to JSON log entries. */
export async function* asJsonLog(chunks: Chunks): AsyncGenerator<string> {
  for await (const lines of splitLines(chunks)) {
    for (const line of lines) {
      const blank = line.indexOf(" ");
      yield `${JSON.stringify({ log: `${decodeUtf8(line.slice(blank + 1))}\n`, time: line.slice(0, blank) })}\n`;
    }
  }
}

/** Yields the log lines that each chunk completes. */
async function* parseLogLines(chunks: Chunks, { sinceMs }: Options): AsyncGenerator<readonly Line[]> {
  /** The unfinished line of each stream. */
  const begun = new Map<unknown, Line>();
  const isWanted = ({ time }: Line) => sinceMs === undefined || Date.parse(time) >= sinceMs;
  for await (const texts of splitLines(chunks)) {
    const lines: Line[] = [];
    for (const entry of texts.flatMap((text) => parseEntry(text) ?? [])) {
      const { time = entry.time, log = "" } = begun.get(entry.stream) ?? {};
      const line = { time, log: log + entry.log };
      begun.delete(entry.stream);
      if (entry.log.endsWith("\n")) lines.push(line);
      else if (line.log.length > lineLengthMax) lines.push({ time, log: `${line.log}\n` });
      else begun.set(entry.stream, line);
    }
    yield lines.filter(isWanted);
  }
  yield [...begun.values()].filter(isWanted);
}

function parseEntry(text: string): (Line & { readonly stream: unknown }) | undefined {
  const [head, written, stream, tag] = textEntry.exec(text) ?? [];
  if (head !== undefined && written !== undefined)
    return { time: written, stream, log: text.slice(head.length) + (tag === "F" ? "\n" : "") };
  try {
    const { log, time, stream } = JSON.parse(decodeUtf8(text.slice(text.indexOf("{"))));
    if (typeof log !== "string" || typeof time !== "string") return undefined;
    return { log: Buffer.from(log).toString(bytewise), time, stream };
  } catch {
    return undefined;
  }
}

/** Formats a time so that it sorts as text: in UTC (Podman uses local time), with nine digits (Docker trims zeros). */
function toUtcTimestamp(time: string): string {
  const [, digits = ""] = /\.(\d+)/.exec(time) ?? [];
  const whole = new Date(time.replace(/\.\d+/, "")).toJSON() ?? time;
  return `${whole.slice(0, 19)}.${digits.padEnd(9, "0")}Z`;
}

function decodeUtf8(text: string): string {
  return Buffer.from(text, bytewise).toString();
}

async function* splitLines(chunks: Chunks): AsyncGenerator<readonly string[]> {
  let rest = "";
  for await (const { buffer, byteOffset, length } of chunks) {
    const lines = (rest + Buffer.from(buffer, byteOffset, length).toString(bytewise)).split("\n");
    rest = (lines.pop() ?? "").slice(0, entryLengthMax);
    yield lines;
  }
  if (rest !== "") yield [rest];
}
