/**
 * Cuts a file into pieces at places that its content chooses (a gear hash, as in FastCDC). So an insertion changes only the
 * pieces around it. Both ends of an upload must cut alike.
 */
import { hash } from "node:crypto";
import { fnv1a } from "../../../../lib/fnv.ts";

/** Of a file's or a piece's SHA-256. A false match gives a wrong digest, and the layer is then sent whole. */
export const hashBytes = 6;
/** Smaller files cost less than their hashes, and offsets in larger ones do not fit the format. */
export const isIndexed = ({ type, size }: { type: string; size: number }) =>
  type === "file" && size >= 64 && size < 2 ** 32;
/** Of one layer. Bounds the board's memory, as the next one does. */
export const filesMax = 200_000;
export const piecesMax = 500_000;

export const nameHash = fnv1a;

export interface Piece {
  readonly hash: number;
  readonly size: number;
}

const gears = Int32Array.from({ length: 256 }, (_, byte) => hash("sha256", `${byte}`, "buffer").readInt32BE());

/** Pieces have about 2 to this power bytes. Small ones find more, and large ones need fewer hashes. */
export function pieceBits(fileBytes: number): number {
  return Math.min(13, Math.max(9, Math.round(Math.log2(fileBytes) / 2) - 1));
}

export async function* piecesOf(
  chunks: AsyncIterable<Uint8Array>,
  bits: number,
): AsyncGenerator<Piece, void, undefined> {
  const sizeMin = 2 ** (bits - 2);
  const sizeMax = 2 ** (bits + 2);
  const mask = -1 << (32 - bits);
  const pieceOf = (bytes: Uint8Array) => ({
    hash: hash("sha256", bytes, "buffer").readUIntBE(0, hashBytes),
    size: bytes.length,
  });
  let rest = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = Buffer.concat([rest, chunk]);
    let start = 0;
    for (let at = sizeMin, rolling = 0; at < bytes.length; at += 1) {
      rolling = ((rolling << 1) + (gears[bytes[at] ?? 0] ?? 0)) | 0;
      if ((rolling & mask) !== 0 && at - start + 1 < sizeMax) continue;
      yield pieceOf(bytes.subarray(start, at + 1));
      start = at + 1;
      at += sizeMin;
      rolling = 0;
    }
    rest = bytes.subarray(start);
  }
  if (rest.length > 0) yield pieceOf(rest);
}
