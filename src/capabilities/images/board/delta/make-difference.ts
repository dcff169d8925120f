/**
 * The sender's side of a layer difference. The sender does not need the old layer: the receiver says which files it has,
 * and lists the hashes of the pieces of changed files.
 */
import { constants, createZstdCompress } from "node:zlib";
import { pipeThrough } from "../archive/compression.ts";
import { ByteReader, regroupChunks } from "../bytes.ts";
import type { Chunks } from "../ports.ts";
import { encodeInstruction, instruction, piecesHeadBytes, windowLog } from "./difference-format.ts";
import type { IndexedLayer, LayerFile } from "./layer-files.ts";
import { hashBytes, pieceBits, splitIntoPieces } from "./pieces.ts";

/** What the receiver has. */
export interface KnownBase {
  /** The number of the base's file with the same content. `at` is the file's place in the new layer. */
  findFile(file: LayerFile, at: number): number | undefined;
  /** The answer of `BaseLayer.pieceHashes`. */
  pieces(names: readonly number[]): Promise<Buffer>;
}

/** A range of the new layer that also exists in the base layer. */
interface Match {
  readonly start: number;
  size: number;
  readonly file: number;
  /** Offset in the base layer's file; undefined for the whole file. */
  readonly from: number | undefined;
}

/** If the layers share less than this fraction, a difference is not worth the board's work. */
const sharedShareMin = 0.25;
const literalBytesMax = 2 ** 20;
const chunkBytes = 256 * 1024;

const { ZSTD_c_windowLog, ZSTD_c_hashLog, ZSTD_c_chainLog } = constants;

/**
 * Up to `thoroughBytesMax` changed bytes get zstd's level 19, which handles only a few MB per second. Its tables take
 * 90 MB, so a board limits them to 5 MB.
 */
const efforts = {
  laptop: { thoroughBytesMax: 32 * 2 ** 20, params: { [ZSTD_c_windowLog]: windowLog } },
  board: {
    thoroughBytesMax: 8 * 2 ** 20,
    params: { [ZSTD_c_windowLog]: 21, [ZSTD_c_hashLog]: 18, [ZSTD_c_chainLog]: 19 },
  },
};

/** Encodes the layer as a difference. Returns undefined if it shares too little with the base. */
export async function makeDifference(
  layer: IndexedLayer,
  base: KnownBase,
  sender: keyof typeof efforts,
): Promise<AsyncIterable<Buffer> | undefined> {
  const matches: Match[] = [];
  const changed: LayerFile[] = [];
  for (const [at, each] of layer.files.entries()) {
    const file = base.findFile(each, at);
    if (file !== undefined) matches.push({ start: each.start, size: each.size, file, from: undefined });
    else if (each.name !== 0) changed.push(each);
  }
  await matchChangedFiles(layer, changed, await base.pieces(changed.map(({ name }) => name)), matches);
  const sharedBytes = matches.reduce((sum, { size }) => sum + size, 0);
  if (sharedBytes < layer.size * sharedShareMin) return undefined;
  const { thoroughBytesMax, params } = efforts[sender];
  const level = { [constants.ZSTD_c_compressionLevel]: layer.size - sharedBytes > thoroughBytesMax ? 9 : 19 };
  matches.sort((one, other) => one.start - other.start);
  const instructions = regroupChunks(encodeInstructions(layer, matches), chunkBytes);
  return pipeThrough(instructions, createZstdCompress({ params: { ...level, ...params } }));
}

async function matchChangedFiles(layer: IndexedLayer, changed: readonly LayerFile[], pieces: Buffer, matches: Match[]) {
  await using reader = new ByteReader(layer.read());
  let position = 0;
  let rest = pieces;
  for (const { start, size } of changed) {
    const listed = rest.subarray(0, piecesHeadBytes + rest.readUInt32BE(5) * (hashBytes + 2));
    rest = rest.subarray(listed.length);
    if (listed.length === piecesHeadBytes) continue;
    await reader.skip(start - position);
    await matchPieces(reader.take(size), start, listed, matches);
    position = start + size;
  }
}

async function matchPieces(content: Chunks, start: number, listed: Buffer, matches: Match[]): Promise<void> {
  const file = listed.readUInt32BE(0);
  const bits = listed.readUInt8(4);
  if (bits < pieceBits.min || bits > pieceBits.max) throw new Error("the base's pieces have an unknown size");
  const offsets = new Map<number, number>();
  for (let at = piecesHeadBytes, offset = 0; at < listed.length; at += hashBytes + 2) {
    offsets.set(listed.readUIntBE(at, hashBytes), offset);
    offset += listed.readUInt16BE(at + hashBytes);
  }
  let at = start;
  let last = undefined as (Match & { from: number }) | undefined;
  for await (const { hash, size } of splitIntoPieces(content, bits)) {
    const from = offsets.get(hash);
    if (from === undefined) last = undefined;
    else if (last !== undefined && last.from + last.size === from) last.size += size;
    else {
      last = { start: at, size, file, from };
      matches.push(last);
    }
    at += size;
  }
}

async function* encodeInstructions(layer: IndexedLayer, matches: readonly Match[]): Chunks {
  await using reader = new ByteReader(layer.read());
  let at = 0;
  let lastFile = -1;
  for (const match of [...matches, undefined]) {
    for (const end = match?.start ?? layer.size; at < end;) {
      const count = Math.min(literalBytesMax, end - at);
      yield encodeInstruction(instruction.bytes, count);
      yield* reader.take(count);
      at += count;
    }
    if (match === undefined) return;
    const { file, from, size } = match;
    yield from === undefined
      ? encodeInstruction(instruction.file, file - lastFile)
      : encodeInstruction(instruction.part, file, from, size);
    if (from === undefined) lastFile = file;
    await reader.skip(size);
    at += size;
  }
}
