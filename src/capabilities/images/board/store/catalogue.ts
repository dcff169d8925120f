/** The metadata of a board's blobs. Written only when an image is added or removed. */

import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { assert } from "#lib/assert.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { sameJson } from "#lib/same-json.ts";

const entrySchema = z.object({
  /** Keys from `deriveAccessKey`; none for a blob that every board of the fleet may have. */
  keys: z.array(z.string()),
  /** The digests of the builds that contain the blob. */
  builds: z.array(z.string()),
  /** Whether this board fetched the blob over the uplink for its site. */
  hasCrossed: z.boolean().optional(),
  /** Whether the blob belongs, or is about to belong, to a loaded image that this board stores for the fleet. */
  isCopy: z.boolean().optional(),
  /** Set for the root of a build that this board has stored completely. */
  repository: z.string().optional(),
  /** Set for a stand-in: the digest of the original blob, and the stand-in's own content and size. */
  standsFor: z.object({ layer: z.string(), diffID: z.string(), size: z.number() }).optional(),
});
export type CatalogueEntry = z.infer<typeof entrySchema>;
const catalogueSchema = z.object({ blobs: z.record(z.string(), entrySchema) });

export type StandIn = NonNullable<CatalogueEntry["standsFor"]> & { readonly digest: string };

/** The maximum length of `keys` and `builds`, which grow as passwords change and new builds reuse layers. */
const listedMax = 32;

export class Catalogue {
  readonly #path: string;
  #entries = new Map<string, CatalogueEntry>();
  #isUnsaved = false;
  readonly #saves = pLimit(1);

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Reads the catalogue from disk. If it is lost, the board serves only the loaded images that it stores, and removes
   * the other blobs once a voter has confirmed the list of those images.
   */
  async load(log: Logger): Promise<void> {
    try {
      const { blobs } = catalogueSchema.parse(JSON.parse(await readFile(this.#path, "utf8")));
      this.#entries = new Map(Object.entries(blobs));
    } catch (thrown) {
      if (!hasErrorCode(thrown, "ENOENT"))
        log.warn("cannot read the catalogue of blobs, beginning a new one", { error: messageOf(thrown) });
    }
  }

  get(digest: string): CatalogueEntry | undefined {
    return this.#entries.get(digest);
  }

  /** Adds or merges an entry. A private blob stays private unless it is a stored copy or `isNew` (no bytes on disk). */
  addEntry(digest: string, { keys, builds, ...more }: CatalogueEntry, isNew: boolean): void {
    const known = this.#entries.get(digest);
    const joined = (before: readonly string[] = [], added: readonly string[]) =>
      [...new Set([...before, ...added])].slice(-listedMax);
    const isOpen = more.isCopy === true || (known?.keys.length === 0 && !isNew);
    const allKeys = isOpen ? [] : joined(isNew ? [] : known?.keys, keys);
    this.#setEntry(digest, { ...known, ...more, keys: allKeys, builds: joined(known?.builds, builds) });
  }

  /** The stand-in takes over its layer's entry. */
  addStandIn({ digest, ...standsFor }: StandIn): void {
    const original = this.#entries.get(standsFor.layer);
    assert(original !== undefined, "a layer is in the catalogue during its download");
    this.addEntry(digest, { ...original, standsFor }, !this.#entries.has(digest));
  }

  findStandIn(layer: string): StandIn | undefined {
    for (const [digest, { standsFor }] of this.#entries)
      if (standsFor?.layer === layer) return { ...standsFor, digest };
    return undefined;
  }

  /** The roots of the repository's builds that this board has stored, the oldest first. */
  listStoredBuilds(repository: string): readonly string[] {
    return [...this.#entries].filter(([, entry]) => entry.repository === repository).map(([digest]) => digest);
  }

  /** Gives keys to a blob that has none, because its download has needed credentials. A stored copy stays public. */
  makePrivate(digest: string, keys: readonly string[]): void {
    const known = this.#entries.get(digest);
    if (keys.length > 0 && known?.keys.length === 0 && known.isCopy !== true)
      this.#setEntry(digest, { ...known, keys: keys.slice(-listedMax) });
  }

  markFetchedOverUplink(digest: string): void {
    const known = this.#entries.get(digest);
    if (known !== undefined) this.#setEntry(digest, { ...known, hasCrossed: true });
  }

  keepOnly(stays: (digest: string) => boolean): void {
    for (const digest of this.#entries.keys()) {
      if (stays(digest)) continue;
      this.#entries.delete(digest);
      this.#isUnsaved = true;
    }
  }

  /** Writes the catalogue if it has changed. Writes never overlap. */
  save(): Promise<void> {
    const write = async () => {
      if (!this.#isUnsaved) return;
      this.#isUnsaved = false;
      try {
        await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
        const text = JSON.stringify({ blobs: Object.fromEntries(this.#entries) });
        await writeFile(`${this.#path}.new`, text, { mode: 0o600, flush: true });
        await rename(`${this.#path}.new`, this.#path);
      } catch (thrown) {
        this.#isUnsaved = true;
        throw thrown;
      }
    };
    return this.#saves(write);
  }

  #setEntry(digest: string, entry: CatalogueEntry): void {
    this.#isUnsaved ||= !sameJson(this.#entries.get(digest), entry);
    this.#entries.set(digest, entry);
  }
}
