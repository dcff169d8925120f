/** Reads and writes the engine's log format: one JSON object for each line, or for each 16 KiB of a longer one. */
import { createReadStream } from "node:fs";
import type { RuntimeLogOptions } from "../ports.ts";

/** Longer than any entry, also with every byte escaped. */
const entryLengthMax = 128 * 1024;
/** Of a line in pieces; the rest continues in a line of its own. */
const lineLengthMax = 1024 * 1024;
const chunkLength = 32 * 1024;

type Options = Pick<RuntimeLogOptions, "timestamps" | "tailLines" | "sinceMs">;

/** `paths` are the parts of one log, the oldest first. Entries that a power cut has damaged are left out. */
export async function* readJsonLog(paths: readonly string[], options: Options): AsyncGenerator<Uint8Array> {
  let skipped = 0;
  if (options.tailLines !== undefined) {
    // Counting first keeps no line in memory.
    for await (const _ of logLines(paths, options)) skipped += 1;
    skipped -= options.tailLines;
  }
  let text = "";
  for await (const line of logLines(paths, options)) {
    skipped -= 1;
    if (skipped >= 0) continue;
    text += line;
    if (text.length < chunkLength) continue;
    yield Buffer.from(text);
    text = "";
  }
  if (text !== "") yield Buffer.from(text);
}

/** Turns lines with timestamps, as the engine answers with them, into entries. */
export async function* asJsonLog(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  for await (const line of linesOf(chunks)) {
    const blank = line.indexOf(" ");
    yield `${JSON.stringify({ log: `${line.slice(blank + 1)}\n`, time: line.slice(0, blank) })}\n`;
  }
}

async function* logLines(paths: readonly string[], { timestamps, sinceMs }: Options): AsyncGenerator<string> {
  /** By stream: the beginning of a line that is in pieces. */
  const begun = new Map<unknown, { readonly time: string; readonly log: string }>();
  const shown = ({ time, log }: { time: string; log: string }) =>
    sinceMs !== undefined && Date.parse(time) < sinceMs
      ? []
      : [`${timestamps ? `${withNanoseconds(time)} ` : ""}${log}${log.endsWith("\n") ? "" : "\n"}`];
  for (const path of paths) {
    for await (const text of linesOf(createReadStream(path))) {
      const entry = parseEntry(text);
      if (entry === undefined) continue;
      const { time = entry.time, log = "" } = begun.get(entry.stream) ?? {};
      const line = { time, log: log + entry.log };
      begun.delete(entry.stream);
      if (entry.log.endsWith("\n") || line.log.length > lineLengthMax) yield* shown(line);
      else begun.set(entry.stream, line);
    }
  }
  for (const line of begun.values()) yield* shown(line);
}

function parseEntry(text: string): { log: string; time: string; stream: unknown } | undefined {
  try {
    const { log, time, stream } = JSON.parse(text.slice(text.indexOf("{")));
    return typeof log === "string" && typeof time === "string" ? { log, time, stream } : undefined;
  } catch {
    return undefined;
  }
}

/** The files leave out zeros at the end, and so would not sort as text. */
function withNanoseconds(time: string): string {
  return time.replace(/(?:\.(\d+))?Z$/, (_, digits = "") => `.${digits.padEnd(9, "0")}Z`);
}

async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = (lines.pop() ?? "").slice(0, entryLengthMax);
    yield* lines;
  }
  if (rest !== "") yield rest;
}
