/**
 * Keeps a TLS connection's buffer for outgoing records small. Node encrypts all that is written at once, and keeps a buffer
 * of that size for as long as the connection lasts: after one large message, 64 KiB and more for each of a thousand boards.
 */
import type { Writable } from "node:stream";

/** The largest single write. With its TLS record header, it fits the 16 KiB buffer that the handshake allocated. */
export const pieceBytesMax = 15 * 1_024;

type Done = (error?: Error | null) => void;

/** Makes `stream` write one piece at a time, each after the previous one is written. */
export function writeInPieces(stream: Writable): void {
  const writeWhole = stream._write.bind(stream);
  const write = (bytes: Buffer, done: Done) => {
    const rest = bytes.subarray(pieceBytesMax);
    const next: Done = rest.length === 0 ? done : (error) => (error ? done(error) : write(rest, done));
    writeWhole(bytes.subarray(0, pieceBytesMax), "buffer" as BufferEncoding, next);
  };
  stream._write = (chunk, encoding, done) => write(toBuffer({ chunk, encoding }), done);
  stream._writev = (chunks, done) => write(Buffer.concat(chunks.map(toBuffer)), done);
}

/** Undoes `writeInPieces`, which writes at most one piece per turn of the event loop. */
export function writeAtOnce(stream: Writable): void {
  Reflect.deleteProperty(stream, "_write");
  Reflect.deleteProperty(stream, "_writev");
}

function toBuffer({ chunk, encoding }: { readonly chunk: Buffer | string; readonly encoding: BufferEncoding }): Buffer {
  return typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk;
}
