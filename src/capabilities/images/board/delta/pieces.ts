/**
 * Splits a file into pieces by content-defined chunking (a gear hash, as in FastCDC), so an insertion changes only the
 * pieces around it. Sender and receiver must split in the same way.
 */
import { hash } from "node:crypto";
import { fnv1a } from "#lib/fnv.ts";
import { digestHex } from "../bytes.ts";

/** SHA-256 hashes are cut to this length. A false match gives a wrong digest; the layer is then sent whole. */
export const hashBytes = 6;
export const shortenDigest = (digest: string) => Number.parseInt(digestHex(digest).slice(0, 2 * hashBytes), 16);
/** Whether a tar entry is hashed. Tiny files are cheaper to send whole, and huge ones exceed 32-bit offsets. */
export const isIndexed = ({ type, size }: { type: string; size: number }) =>
  type === "file" && size >= 64 && size < 2 ** 32;
/** Maximum number of files per layer. This limit and the next bound the board's memory use. */
export const filesMax = 200_000;
export const piecesMax = 500_000;

export const nameHash = fnv1a;

/** Gives each hash of a list its position. */
export function numberHashes(hashes: Buffer): ReadonlyMap<number, number> {
  const numbers = new Map<number, number>();
  for (let at = 0; at < hashes.length; at += hashBytes) numbers.set(hashes.readUIntBE(at, hashBytes), at / hashBytes);
  return numbers;
}

export interface Piece {
  readonly hash: number;
  readonly size: number;
}

const gears = Int32Array.from({ length: 256 }, (_, byte) => hash("sha256", `${byte}`, "buffer").readInt32BE());

export const pieceBits = { min: 9, max: 13 };

/** Log2 of the average piece size. Small pieces find more matches; large ones need fewer hashes. */
export function choosePieceBits(fileBytes: number): number {
  return Math.min(pieceBits.max, Math.max(pieceBits.min, Math.round(Math.log2(fileBytes) / 2) - 1));
}

export async function* splitIntoPieces(
  chunks: AsyncIterable<Uint8Array>,
  bits: number,
): AsyncGenerator<Piece, void, undefined> {
  const sizeMin = 2 ** (bits - 2);
  const sizeMax = 2 ** (bits + 2);
  const mask = -1 << (32 - bits);
  const hashPiece = (bytes: Uint8Array) => ({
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
      yield hashPiece(bytes.subarray(start, at + 1));
      start = at + 1;
      at += sizeMin;
      rolling = 0;
    }
    rest = bytes.subarray(start);
  }
  if (rest.length > 0) yield hashPiece(rest);
}
