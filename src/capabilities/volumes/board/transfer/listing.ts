/**
 * The sorted list of a volume's files, split into pages that are identified by their digests. Two listings share most
 * pages, so only the differing ones are compared, sent and stored. A line is `PATH//KIND INODE LINKS SIZE CTIME MTIME`,
 * an optional ` ?DOUBT`, and a NUL. Text is latin1, as paths are.
 */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { type KernelDate, kernelDate } from "#lib/dates.ts";

/** The line format for find's `-printf`. No path contains `//`. */
export const lineFormat = String.raw`%P//%y %i %n %s %C@ %T@\0`;

/** Average page length. The path alone decides where a page ends, so an insertion changes only its own page. */
const linesPerPage = 256;
const pageBytesMax = 256 * 1024;

export interface Entry {
  readonly path: string;
  /** The entry's line in the listing, without the `?DOUBT` suffix. */
  readonly stamp: string;
  /** `f` is a regular file, `d` a directory. */
  readonly kind: string;
  readonly inode: string;
  readonly links: number;
  readonly size: number;
  /** The ctime. Unlike the modification time, no program can set it. */
  readonly changedMs: KernelDate;
  /** Set if the file may have changed although its size and times are the same. */
  readonly doubt: string | undefined;
}

function parseEntry(line: string): Entry {
  const pathEnd = line.indexOf("//");
  const [kind = "", inode = "", links, size, changed, , doubt] = line.slice(pathEnd + 2).split(" ");
  return {
    path: line.slice(0, pathEnd),
    stamp: doubt === undefined ? line : line.slice(0, -doubt.length - 1),
    kind,
    inode,
    links: Number(links),
    size: Number(size),
    changedMs: kernelDate(Number(changed) * 1_000),
    doubt: doubt?.slice(1),
  };
}

export function formatEntry({ stamp }: Entry, doubt: string | undefined): string {
  return doubt === undefined ? stamp : `${stamp} ?${doubt}`;
}

export function encodePage(lines: readonly string[]): Buffer {
  return Buffer.from(`${lines.join("\0")}\0`, "latin1");
}

export function parsePage(page: Buffer): readonly Entry[] {
  return page.toString("latin1").split("\0").slice(0, -1).map(parseEntry);
}

export function computeDigest(content: Uint8Array | string): string {
  return hash("sha256", content).slice(0, 32);
}

/** Whether `one` sorts before `other`, bytewise. A directory may sort after some of its entries. */
export function sortsBefore(one: Pick<Entry, "path">, other: Pick<Entry, "path">): boolean {
  return `${one.path}//` < `${other.path}//`;
}

/** Cuts sorted lines into pages, and counts them. */
export class PageCutter {
  /** The number of entries that are not directories. */
  files = 0;
  /** The total size of the regular files. */
  bytes = 0;
  #lines: string[] = [];
  #pageBytes = 0;
  #lastPath: string | undefined;
  #rest = "";

  /** Returns the pages that the chunk completes. */
  add(chunk: Buffer): readonly Buffer[] {
    const lines = (this.#rest + chunk.toString("latin1")).split("\0");
    this.#rest = lines.pop() ?? "";
    const pages: Buffer[] = [];
    for (const line of lines) {
      const pathEnd = line.indexOf("//");
      const path = line.slice(0, pathEnd);
      const kind = line[pathEnd + 2];
      // An entry replaced during the listing may appear twice. Keeps one line, and prefers a directory.
      if (path === this.#lastPath && kind !== "d") continue;
      if (path === this.#lastPath) this.#lines.pop();
      else if (this.#isPageFull()) pages.push(this.finishPage());
      this.#lastPath = path;
      this.#lines.push(line);
      this.#pageBytes += line.length;
      if (kind !== "d") this.files += 1;
      if (kind === "f") this.bytes += Number(line.slice(pathEnd).split(" ", 4)[3]);
    }
    return pages;
  }

  get hasLines(): boolean {
    return this.#lines.length > 0;
  }

  finishPage(): Buffer {
    const page = encodePage(this.#lines);
    this.#lines = [];
    this.#pageBytes = 0;
    return page;
  }

  #isPageFull(): boolean {
    if (this.#lastPath === undefined) return false;
    return this.#pageBytes >= pageBytesMax || crc32(this.#lastPath) % linesPerPage === 0;
  }
}
