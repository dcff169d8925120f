/**
 * Compresses the larger records of the log. A group of commits repeats the names of objects and their fields, so less
 * than half of its bytes reaches the card.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { ByteReader, ByteWriter, MalformedError } from "../encoding/byte-codec.ts";
import { decodeLogRecord, encodeLogRecord, type LogRecord } from "./log-record.ts";
import { sectorContentBytes } from "./sectors.ts";

/** The first byte of a compressed record. Other records begin with the version of their own format. */
const packedVersion = 2;

/** The smallest record that is compressed. Below it, compressing saves at most one sector, and costs 0.1 ms. */
const packedBytesMin = 1_024;

/** The fastest level that still finds most repetitions. */
const params = { [constants.ZSTD_c_compressionLevel]: 1 };

/**
 * A sector of zeros, which recovery treats as unwritten. If compressed data contains one, the record is stored
 * uncompressed; text never does.
 */
const unwritten = Buffer.alloc(sectorContentBytes);

export function packLogRecord(record: LogRecord): Uint8Array {
  const plain = encodeLogRecord(record);
  const { byteLength } = plain;
  if (byteLength < packedBytesMin) return plain;
  const compressed = zstdCompressSync(plain, { params, pledgedSrcSize: byteLength, chunkSize: byteLength });
  const writer = new ByteWriter(compressed.byteLength + 16).byte(packedVersion).integer(byteLength).bytes(compressed);
  const packed = writer.finish();
  return packed.byteLength < byteLength && !compressed.includes(unwritten) ? packed : plain;
}

/** Decompresses a record if needed, and decodes it. Throws the same errors as `decodeLogRecord`. */
export function unpackLogRecord(bytes: Uint8Array): LogRecord {
  if (bytes[0] !== packedVersion) return decodeLogRecord(bytes);
  const reader = new ByteReader(bytes.subarray(1));
  const byteLength = reader.integer();
  const compressed = reader.bytes();
  reader.end();
  return decodeLogRecord(decompress(compressed, byteLength));
}

function decompress(compressed: Uint8Array, byteLength: number): Uint8Array {
  try {
    const plain = zstdDecompressSync(compressed, { chunkSize: byteLength, maxOutputLength: byteLength });
    if (plain.byteLength === byteLength) return plain;
  } catch (error) {
    throw new MalformedError("a compressed record cannot be read", { cause: error });
  }
  throw new MalformedError("a compressed record has the wrong length");
}
