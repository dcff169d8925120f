/**
 * Keeps a TLS connection's buffer for outgoing records small. Node encrypts all that is written at once, and keeps a buffer
 * of that size for as long as the connection lasts: after one large message, 64 KiB and more for each of a thousand boards.
 */
import type { Writable } from "node:stream";

/** With the frame of its record, a piece fits into the 16 KiB that the handshake has left. */
export const pieceBytesMax = 15 * 1_024;

type Done = (error?: Error | null) => void;

/** From now on `stream` passes on one piece at a time, each when the one before is written. */
export function writeInPieces(stream: Writable): void {
  const writeWhole = stream._write.bind(stream);
  const write = (bytes: Buffer, done: Done) => {
    const rest = bytes.subarray(pieceBytesMax);
    const next: Done = rest.length === 0 ? done : (error) => (error ? done(error) : write(rest, done));
    writeWhole(bytes.subarray(0, pieceBytesMax), "buffer" as BufferEncoding, next);
  };
  stream._write = (chunk, encoding, done) => write(bytesOf({ chunk, encoding }), done);
  stream._writev = (chunks, done) => write(Buffer.concat(chunks.map(bytesOf)), done);
}

/** Ends `writeInPieces`, which passes on no more than a piece in each turn of the event loop. */
export function writeAtOnce(stream: Writable): void {
  Reflect.deleteProperty(stream, "_write");
  Reflect.deleteProperty(stream, "_writev");
}

function bytesOf({ chunk, encoding }: { readonly chunk: Buffer | string; readonly encoding: BufferEncoding }): Buffer {
  return typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk;
}
