/**
 * The difference between two layers: one zstd frame of instructions, which give the new tar archive byte for byte. Each has a
 * type and three numbers of 32 bits.
 */

export const instruction = {
  /** So many bytes follow. */
  bytes: 0,
  /** A whole file of the base, so many files after the one before. */
  file: 1,
  /** Of the base's file with this number: from this offset, so many bytes. */
  part: 2,
} as const;

export const instructionBytes = 13;
/** The board needs a buffer of 2 to this power bytes. */
export const windowLog = 23;

export function encodeInstruction(type: number, first: number, second = 0, third = 0): Buffer {
  const bytes = Buffer.alloc(instructionBytes);
  bytes[0] = type;
  bytes.writeInt32BE(first, 1);
  bytes.writeUInt32BE(second, 5);
  bytes.writeUInt32BE(third, 9);
  return bytes;
}

export function decodeInstruction(bytes: Buffer) {
  return { type: bytes[0], first: bytes.readInt32BE(1), second: bytes.readUInt32BE(5), third: bytes.readUInt32BE(9) };
}

/** Before the pieces of each file: its number, their `pieceBits`, and how many follow. Each has a hash and 16 bits of size. */
export const piecesHeadBytes = 9;
