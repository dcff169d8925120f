/**
 * The file `charts` of a voter: frames of gzipped JSON, each after a mark and its length. A save appends frames. gzip's
 * checksum finds damage, and the mark finds the next frame, so a damaged frame loses only its own steps.
 */
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { z } from "zod";
import { hasErrorCode } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import type { ChartsFile } from "../leader/charts/chart-saver.ts";
import { type Excerpt, excerptSchema } from "../leader/charts/excerpt.ts";

const mark = Buffer.from("\0charts1");
const headBytes = mark.length + 4;
/** Making or reading a frame of this much text blocks a slow board for a few milliseconds. */
const frameTextLength = 64 * 1_024;
const frameSchema = z.array(excerptSchema);

export class DiskChartsFile implements ChartsFile {
  wasDamaged = false;
  readonly #path: string;
  /** The bytes of the last rewrite; undefined if the file must not be appended to. */
  #baseBytes: number | undefined;
  #bytes = 0;

  constructor(dataDir: string) {
    this.#path = join(dataDir, "charts");
  }

  get needsRewrite(): boolean {
    return this.#baseBytes === undefined || this.#bytes > 2 * this.#baseBytes + lifetimes.savedCharts.slackBytes;
  }

  async *read(): AsyncIterable<Excerpt> {
    const bytes = await readFile(this.#path).catch((error: unknown) => {
      if (hasErrorCode(error, "ENOENT")) return undefined;
      throw error;
    });
    if (bytes === undefined) return;
    const frames = findFrames(bytes);
    let readBytes = 0;
    for (const frame of frames.toReversed()) {
      const excerpts = await decodeFrame(frame);
      if (excerpts === undefined) continue;
      readBytes += headBytes + frame.length;
      yield* excerpts;
    }
    this.#bytes = bytes.length;
    this.wasDamaged = readBytes !== bytes.length;
    this.#baseBytes = this.wasDamaged ? undefined : findBaseBytes(frames);
  }

  async append(excerpts: Iterable<Excerpt>): Promise<void> {
    const baseBytes = this.#baseBytes;
    this.#baseBytes = undefined;
    const bytes = await encodeFrames(excerpts);
    if (bytes.length > 0) {
      await using file = await open(this.#path, "a", 0o600);
      await file.writeFile(bytes);
      await file.datasync();
    }
    this.#bytes += bytes.length;
    this.#baseBytes = baseBytes;
  }

  async rewrite(excerpts: Iterable<Excerpt>): Promise<void> {
    this.#baseBytes = undefined;
    const frames = await encodeFrames(excerpts);
    if (frames.length === 0) return;
    const bytes = Buffer.concat([frames, await encodeFrame([])]);
    await writeDurably(this.#path, bytes);
    this.wasDamaged = false;
    this.#bytes = bytes.length;
    this.#baseBytes = bytes.length;
  }
}

async function encodeFrames(excerpts: Iterable<Excerpt>): Promise<Buffer> {
  const frames: Buffer[] = [];
  let texts: string[] = [];
  let length = 0;
  for (const excerpt of excerpts) {
    const text = JSON.stringify(excerpt);
    texts.push(text);
    length += text.length;
    if (length < frameTextLength) continue;
    frames.push(await encodeFrame(texts));
    texts = [];
    length = 0;
  }
  if (texts.length > 0) frames.push(await encodeFrame(texts));
  return Buffer.concat(frames);
}

async function encodeFrame(texts: readonly string[]): Promise<Buffer> {
  const packed = await promisify(gzip)(`[${texts.join(",")}]`);
  const head = Buffer.concat([mark], headBytes);
  head.writeUInt32LE(packed.length, mark.length);
  return Buffer.concat([head, packed]);
}

function findFrames(bytes: Buffer): Buffer[] {
  const frames: Buffer[] = [];
  for (let at = bytes.indexOf(mark); at >= 0 && at + headBytes <= bytes.length; at = bytes.indexOf(mark, at + 1))
    frames.push(bytes.subarray(at + headBytes, at + headBytes + bytes.readUInt32LE(at + mark.length)));
  return frames;
}

/** A rewrite ends with a frame of `[]`. The last four bytes of gzip's format have the length of the text. */
function findBaseBytes(frames: readonly Buffer[]): number {
  const last = frames.findIndex((frame) => frame.readUInt32LE(frame.length - 4) === "[]".length);
  return frames.slice(0, last + 1).reduce((sum, frame) => sum + headBytes + frame.length, 0);
}

async function decodeFrame(frame: Buffer): Promise<readonly Excerpt[] | undefined> {
  const text = await promisify(gunzip)(frame, { maxOutputLength: 2 * frameTextLength }).catch(() => undefined);
  return text && jsonAs(frameSchema, text);
}
