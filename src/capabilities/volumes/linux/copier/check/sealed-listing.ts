/**
 * The pages of a copy's listing, with the checksums (seals) of their files. The checksums are stored beside the pages,
 * so they go when the pages are replaced, and no outdated one remains.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";
import { computeDigest, type Entry, parsePage } from "../../../board/transfer/listing.ts";
import type { CopyRecord } from "../../../board/transfer/messages.ts";
import { formatSeals, noSeal, parseSeals, type Seal } from "../../../board/transfer/seal.ts";
import { openToRead } from "../open-tree.ts";
import { type Place, sealFileNames } from "../target/place.ts";

export interface SealedEntry {
  readonly entry: Entry;
  readonly seal: Seal;
}

export class SealedListing {
  readonly place: Place;
  readonly record: CopyRecord;

  constructor(place: Place, record: CopyRecord) {
    this.place = place;
    this.record = record;
  }

  /** Returns a listing page's files with their recorded checksums; undefined if the page is missing or damaged. */
  async read(digest: string): Promise<readonly SealedEntry[] | undefined> {
    const page = await this.readPage(digest);
    if (page === undefined) return undefined;
    const seals = await this.readSeals(digest);
    return parsePage(page).map((entry, index) => ({ entry, seal: seals?.[index] ?? noSeal }));
  }

  async readPage(digest: string): Promise<Buffer | undefined> {
    const page = await this.#readFile(digest);
    return page !== undefined && computeDigest(page) === digest ? page : undefined;
  }

  async readSeals(digest: string): Promise<readonly Seal[] | undefined> {
    const { lasting, dated } = sealFileNames(digest, this.record);
    const text = (await this.#readFile(lasting)) ?? (await this.#readFile(dated));
    return text && parseSeals(text.toString());
  }

  /** Stores a page's checksums if they have changed. Syncs to disk only if one of them records damage. */
  async write(digest: string, page: readonly SealedEntry[]): Promise<void> {
    const seals = page.map(({ seal }) => seal);
    const text = formatSeals(seals);
    if (text === formatSeals((await this.readSeals(digest)) ?? page.map(() => noSeal))) return;
    const { lasting, dated } = sealFileNames(digest, this.record);
    const name = page.some(({ entry }) => entry.doubt !== undefined) ? dated : lasting;
    const hasDamage = seals.some(({ mark }) => typeof mark === "string");
    await writeFile(join(this.place.listing, name), text, { flush: hasDamage }).catch((thrown: unknown) => {
      // Ignores a write error unless damage must be recorded: a full or read-only disk does not harm the copy.
      if (hasDamage) throw thrown;
    });
  }

  async #readFile(name: string): Promise<Buffer | undefined> {
    try {
      await using file = await openToRead(join(this.place.listing, name));
      return await file.readFile();
    } catch (thrown) {
      return hasErrorCode(thrown, "EIO") ? undefined : ignoreMissingPath(thrown);
    }
  }
}
