/**
 * A modified listing that a board sends to get its copy repaired: damaged files are marked as possibly changed, and
 * extra files are added. An ordinary update then resends or removes them.
 */
import { computeDigest, encodePage } from "../../../board/transfer/listing.ts";
import { type Extent, Scratch } from "../scratch.ts";

const memoryBytes = 2 ** 20;
/** The size at which a page is split, if extra entries have made it too long. */
const pageBytesMax = 512 * 1024;

export class RepairListing implements AsyncDisposable {
  readonly pages: string[] = [];
  /** The digests of the copy's own listing pages that the repair listing replaces. */
  readonly replaced = new Set<string>();
  /** The digests in `replaced` whose pages are missing or damaged on disk. */
  readonly lost = new Set<string>();
  /** Whether a repair is needed: this listing differs from the one stored with the copy. */
  isNeeded = false;
  readonly #scratch: Scratch;
  readonly #extents = new Map<string, Extent>();
  #lines: string[] = [];
  #bytes = 0;
  #hasChanges = false;

  constructor(scratchDirectory: string) {
    this.#scratch = new Scratch(scratchDirectory, memoryBytes);
  }

  async add(line: string, isChanged: boolean): Promise<void> {
    this.#lines.push(line);
    this.#bytes += line.length;
    this.#hasChanges ||= isChanged;
    if (this.#hasChanges && this.#bytes > pageBytesMax) await this.#flushPage();
  }

  /** Ends the current page. `digest` names the page of the copy that its lines replace. */
  async endPage(digest: string | undefined): Promise<void> {
    if (this.#hasChanges) await this.#flushPage();
    if (digest !== undefined && this.#hasChanges) this.replaced.add(digest);
    else if (digest !== undefined) this.pages.push(digest);
    this.#lines = [];
    this.#bytes = 0;
    this.#hasChanges = false;
  }

  markLost(digest: string): void {
    this.isNeeded = true;
    this.replaced.add(digest);
    this.lost.add(digest);
  }

  /** Returns a page of the repair listing; undefined for a page of the copy's own listing. */
  async read(digest: string): Promise<Buffer | undefined> {
    const extent = this.#extents.get(digest);
    return extent && this.#scratch.read(extent);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#scratch[Symbol.asyncDispose]();
  }

  async #flushPage(): Promise<void> {
    if (this.#lines.length === 0) return;
    this.isNeeded = true;
    const page = encodePage(this.#lines);
    this.#lines = [];
    this.#bytes = 0;
    this.pages.push(computeDigest(page));
    this.#extents.set(computeDigest(page), await this.#scratch.append(page));
  }
}
