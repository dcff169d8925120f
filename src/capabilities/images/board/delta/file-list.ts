/**
 * What two boards exchange before a difference. The sender lists the new layer's files, so the cost does not grow with
 * the base. The receiver describes its base: one bit for each listed file that it has, then the pieces of the others.
 * The base's files get the numbers of the list, so boards with the same files send the same description.
 */
import { piecesHeadBytes } from "./difference-format.ts";
import type { LayerFile } from "./layer-files.ts";
import type { KnownBase } from "./make-difference.ts";
import { filesMax, hashBytes, piecesMax } from "./pieces.ts";

export type ListedFile = Pick<LayerFile, "hash" | "name">;

const recordBytes = hashBytes + 4;
export const fileListBytesMax = filesMax * recordBytes;
export const descriptionBytesMax = filesMax / 8 + filesMax * piecesHeadBytes + piecesMax * (hashBytes + 2);

export function encodeFileList(files: readonly ListedFile[]): Buffer {
  const list = Buffer.alloc(files.length * recordBytes);
  for (const [at, { hash, name }] of files.entries())
    list.writeUInt32BE(name, list.writeUIntBE(hash, at * recordBytes, hashBytes));
  return list;
}

export function decodeFileList(list: Buffer): readonly ListedFile[] {
  return Array.from({ length: Math.floor(list.length / recordBytes) }, (_, at) => ({
    hash: list.readUIntBE(at * recordBytes, hashBytes),
    name: list.readUInt32BE(at * recordBytes + hashBytes),
  }));
}

export function encodeDescription(isPresent: readonly boolean[], pieces: Buffer): Buffer {
  const bits = Buffer.alloc(Math.ceil(isPresent.length / 8));
  for (const [at, isSo] of isPresent.entries()) bits[at >> 3] = (bits[at >> 3] ?? 0) | (Number(isSo) << (at & 7));
  return Buffer.concat([bits, pieces]);
}

export function decodeDescription(description: Buffer, fileCount: number): KnownBase {
  return {
    findFile: (_, at) => ((description.readUInt8(at >> 3) >> (at & 7)) & 1 ? at : undefined),
    pieces: async () => description.subarray(Math.ceil(fileCount / 8)),
  };
}
