/**
 * The difference between two layers: one zstd frame of instructions, which give the new tar archive byte for byte. Each has a
 * type and three numbers of 32 bits.
 */

export const instruction = {
  /** Literal data: the given number of bytes follows. */
  bytes: 0,
  /** A whole file of the base layer, numbered relative to the previous file. */
  file: 1,
  /** A range of a file in the base layer: file number, offset and length. */
  part: 2,
} as const;

export const instructionBytes = 13;
/** The receiving board needs a zstd window of 2^windowLog bytes. */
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

/** Header of a file's pieces: file number, `pieceBits`, count. Each piece has a hash and a 16-bit size. */
export const piecesHeadBytes = 9;
