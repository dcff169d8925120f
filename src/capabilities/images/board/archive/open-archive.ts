/** Makes the files of an image archive readable in any order. No name from the archive is ever used as a path. */
import { open, statfs } from "node:fs/promises";
import { dirname, posix } from "node:path";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { imageBytesMax } from "../../contract/image-upload.ts";
import type { FileRange } from "../bytes.ts";
import type { UnpackWith } from "../ports.ts";
import { detectCompression, unpackChunks } from "./compression.ts";
import { type HashedEntry, scanTar, type TarEntry } from "./scan-tar.ts";

export interface ArchiveSource {
  /** The archive's name in error messages. */
  readonly name: string;
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Set for a regular file, which is read in place unless it is compressed. */
  readonly path?: string | undefined;
}

export interface ArchiveFile extends FileRange {
  readonly digest: string;
}

export interface Archive {
  readonly name: string;
  /** Looks up a file, following links. */
  file(name: string): ArchiveFile | undefined;
}

const entriesMax = 100_000;
/** Allowance for tar headers, long names and padding. */
const overheadBytes = { whole: 8 * 2 ** 20, entry: 4_096 };
const linksMax = 8;

/** Indexes the files of an archive, or throws `UsageError`. A compressed or piped one is written to `unpackedPath`. */
export async function openArchive(
  source: ArchiveSource,
  unpackedPath: string,
  unpackWith: UnpackWith,
): Promise<Archive> {
  const { name } = source;
  const entries = new Map<string, HashedEntry>();
  try {
    const { head, chunks } = await peekFirstBytes(source.chunks);
    rejectNonArchive(name, head);
    const compression = detectCompression(head);
    const path = compression === undefined ? (source.path ?? unpackedPath) : unpackedPath;
    const disk = path === unpackedPath ? await statfs(dirname(path)) : undefined;
    const limits = new Limits(name, disk && disk.bavail * disk.bsize, dirname(path));
    const plain = limits.limitSize(unpackChunks(chunks, compression, unpackWith));
    for await (const entry of scanTar(path === unpackedPath ? teeToFile(plain, path) : plain, (each) =>
      limits.checkEntry(each),
    ))
      entries.set(posix.normalize(entry.name), entry);
    return { name, file: (wanted) => findArchiveFile(entries, wanted, path) };
  } catch (cause) {
    if (cause instanceof UsageError) throw cause;
    if (hasErrorCode(cause, "ENOSPC")) throw noSpaceError(name, dirname(unpackedPath));
    const isCut = /unexpected end|premature end|truncated/i.test(messageOf(cause));
    const what = isCut ? "is cut short" : `is damaged, or is not a tar archive (${toOneLine(messageOf(cause), 200)})`;
    throw new UsageError(`${name} ${what}: save or copy it again`, { cause });
  }
}

function rejectNonArchive(name: string, head: Buffer): void {
  if (head.length === 0) throw new UsageError(`${name} is empty: save the image again`);
  const start = head.subarray(0, 4).toString("hex");
  if (/^(fffe|feff|efbbbf)/.test(start))
    throw new UsageError(`${name} was saved as text, as > does in PowerShell: save it with docker save --output`);
  if (start === "504b0304") throw new UsageError(`${name} is a zip file: unpack it, and load the tar file in it`);
}

function noSpaceError(name: string, directory: string): UsageError {
  return new UsageError(
    `${name} does not fit into ${dirname(directory)} when it is unpacked: set TMPDIR to a larger disk`,
  );
}

/** Checks size limits against the tar headers, before anything large is unpacked. */
class Limits {
  readonly #name: string;
  readonly #freeBytes: number | undefined;
  readonly #directory: string;
  #entries = 0;
  #declaredBytes = 0;

  constructor(name: string, freeBytes: number | undefined, directory: string) {
    this.#name = name;
    this.#freeBytes = freeBytes;
    this.#directory = directory;
  }

  checkEntry({ name, type, linkname, size }: TarEntry): void {
    const target =
      type === "symlink" && !linkname.startsWith("/") ? posix.join(posix.dirname(name), linkname) : linkname;
    if ([name, target].some((path) => /^(\/|\.\.(\/|$))/.test(posix.normalize(path)))) {
      const what = `${toOneLine(name, 100)}, which leads outside the archive`;
      throw new UsageError(`${this.#name} contains ${what}, so it is not an image: save one with docker save`);
    }
    this.#entries += 1;
    this.#declaredBytes += size;
    if (this.#entries > entriesMax)
      throw new UsageError(`${this.#name} has more than ${entriesMax} files: save fewer images in it`);
    if (this.#declaredBytes > imageBytesMax) throw tooLargeError(this.#name);
    if (this.#declaredBytes > (this.#freeBytes ?? imageBytesMax)) throw noSpaceError(this.#name, this.#directory);
  }

  async *limitSize(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      if (bytes > this.#declaredBytes + overheadBytes.whole + this.#entries * overheadBytes.entry)
        throw new UsageError(`${this.#name} goes on far beyond its last file, so it is invalid: save the image again`);
      yield chunk;
    }
  }
}

export function tooLargeError(name: string): UsageError {
  return new UsageError(
    `${name} unpacks to more than ${imageBytesMax / 2 ** 30} GiB, which is the limit: put large data into a volume`,
  );
}

async function peekFirstBytes(source: AsyncIterable<Uint8Array>) {
  const iterator = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < 8) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* readChunks(): AsyncIterable<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { head, chunks: readChunks() };
}

async function* teeToFile(chunks: AsyncIterable<Uint8Array>, path: string): AsyncIterable<Uint8Array> {
  await using file = await open(path, "w", 0o600);
  for await (const chunk of chunks) {
    await file.writeFile(chunk);
    yield chunk;
  }
}

/** Finds a file in the archive, following links, because Docker stores a repeated layer as a link. */
function findArchiveFile(
  entries: ReadonlyMap<string, HashedEntry>,
  wanted: string,
  path: string,
): ArchiveFile | undefined {
  let entry = entries.get(posix.normalize(wanted));
  for (let links = 0; links < linksMax && (entry?.type === "symlink" || entry?.type === "link"); links += 1) {
    const from = entry.type === "symlink" ? posix.dirname(entry.name) : ".";
    entry = entries.get(posix.join(from, entry.linkname));
  }
  return entry?.type === "file" ? { path, start: entry.start, size: entry.size, digest: entry.digest } : undefined;
}
