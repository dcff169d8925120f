/** Writes a tar archive of plain files. Unlike tar-stream it queues nothing, so that sources can reuse their buffers. */
import type { Chunks } from "../ports.ts";

export interface TarFile {
  /** The file name: at most 100 ASCII characters. */
  readonly name: string;
  readonly size: number;
  readonly content: () => Chunks | Iterable<Uint8Array>;
}

const blockBytes = 512;
/** The last chunk of every archive. */
export const endMark = Buffer.alloc(2 * blockBytes);

export function textFile(name: string, content: string | Uint8Array): TarFile {
  const bytes = Buffer.from(content);
  return { name, size: bytes.length, content: () => [bytes] };
}

export async function* writeTar(files: AsyncIterable<TarFile> | Iterable<TarFile>): Chunks {
  for await (const { name, size, content } of files) {
    yield tarHeader(name, size);
    let written = 0;
    for await (const chunk of content()) {
      written += chunk.length;
      yield chunk;
    }
    if (written !== size) throw new Error(`${name} has ${written} bytes instead of ${size}`);
    if (size % blockBytes !== 0) yield Buffer.alloc(blockBytes - (size % blockBytes));
  }
  yield endMark;
}

/** Builds a POSIX ustar header. A size of 8 GiB or more is written in binary, as GNU tar does. */
function tarHeader(name: string, size: number): Buffer {
  const header = Buffer.alloc(blockBytes);
  const octal = (value: number, at: number, digits: number) =>
    header.write(value.toString(8).padStart(digits, "0"), at);
  header.write(name, 0, 100);
  octal(0o644, 100, 7);
  for (const at of [108, 116]) octal(0, at, 7);
  if (size < 8 ** 11) octal(size, 124, 11);
  else {
    header[124] = 0x80;
    header.writeBigUInt64BE(BigInt(size), 128);
  }
  octal(0, 136, 11);
  header.write("        0", 148);
  header.write("ustar\x0000", 257);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0`, 148);
  return header;
}
