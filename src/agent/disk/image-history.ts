/**
 * Records facts that engines do not keep: which images the agent has pulled, when an image came to the board, and when
 * it was last used. The record is written only after a pull of a new image, or after the removal of a pulled one.
 */

import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { readBuildTag } from "#api/rules/images/image-name.ts";
import { type Clock, kernelNow } from "#lib/clock.ts";
import { type KernelDate, kernelDate, laterOf } from "#lib/dates.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Runtime, StoredImage } from "../ports/runtime.ts";

const unknownDate = kernelDate(0);
const dateSchema = z.number().transform(kernelDate);
const entrySchema = z.object({ isPulled: z.boolean(), arrivedAtMs: dateSchema, usedAtMs: dateSchema });
const historySchema = z.object({ images: z.record(z.string(), entrySchema) });
type Entry = z.infer<typeof entrySchema>;

export interface ImageHistoryOptions {
  readonly runtime: Pick<Runtime, "images">;
  readonly dataDir: string;
  readonly clock: Clock;
  readonly log: Logger;
}

export class ImageHistory {
  readonly #options: ImageHistoryOptions;
  readonly #path: string;
  /** Keyed by image id. */
  #entries = new Map<string, Entry>();
  #hasListed = false;
  #isUnsaved = false;
  readonly #saves = pLimit(1);

  constructor(options: ImageHistoryOptions) {
    this.#options = options;
    this.#path = join(options.dataDir, "images.json");
  }

  /** Loads the history from disk. Never rejects: without a history, the board only keeps more images. */
  async load(): Promise<void> {
    try {
      const { images } = historySchema.parse(JSON.parse(await readFile(this.#path, "utf8")));
      this.#entries = new Map(Object.entries(images));
    } catch (thrown) {
      if (hasErrorCode(thrown, "ENOENT")) return;
      this.#options.log.warn("cannot read the record of images, starting a new one", { error: messageOf(thrown) });
    }
  }

  /** Records that a pod is about to use the image. `isPulled`: the image was just pulled. Never rejects. */
  async noteUse(id: string, isPulled: boolean): Promise<void> {
    const now = kernelNow(this.#options.clock);
    const known = this.#entries.get(id) ?? {
      isPulled: false,
      arrivedAtMs: isPulled ? now : unknownDate,
      usedAtMs: unknownDate,
    };
    this.#entries.set(id, { ...known, isPulled: known.isPulled || isPulled, usedAtMs: now });
    if (!isPulled || known.isPulled) return;
    this.#isUnsaved = true;
    await this.#save();
  }

  isPulled(id: string): boolean {
    return this.#entries.get(id)?.isPulled === true;
  }

  /** The engine's images, with the recorded facts added. */
  async images(): Promise<readonly StoredImage[]> {
    // Copy the entries before listing, so that an image pulled during the listing does not count as removed.
    const gone = new Map(this.#entries);
    const stored = await this.#options.runtime.images();
    const now = kernelNow(this.#options.clock);
    const images = stored.map((image) => this.#addHistory(image, now));
    this.#hasListed = true;
    for (const { id } of stored) gone.delete(id);
    for (const [id, entry] of gone) {
      if (this.#entries.get(id) !== entry) continue;
      this.#entries.delete(id);
      this.#isUnsaved ||= entry.isPulled;
    }
    await this.#save();
    return images;
  }

  #addHistory(image: StoredImage, now: KernelDate): StoredImage {
    // Images in the first listing arrived before this process started, at an unknown time.
    const arrivedAtMs = this.#hasListed && image.taggedAtMs === unknownDate ? now : unknownDate;
    const known = this.#entries.get(image.id) ?? { isPulled: false, arrivedAtMs, usedAtMs: unknownDate };
    const entry = image.isUsed ? { ...known, usedAtMs: now } : known;
    this.#entries.set(image.id, entry);
    return {
      ...image,
      isFromRegistry: image.isFromRegistry || entry.isPulled || image.names.some(readBuildTag),
      taggedAtMs: laterOf(image.taggedAtMs, entry.arrivedAtMs),
      usedAtMs: entry.usedAtMs,
    };
  }

  /** Writes the history, one write at a time. A failed write (a full disk) is retried at the next listing. */
  #save(): Promise<void> {
    return this.#saves(async () => {
      if (!this.#isUnsaved) return;
      this.#isUnsaved = false;
      try {
        const text = JSON.stringify({ images: Object.fromEntries(this.#entries) });
        await writeFile(`${this.#path}.new`, text, { mode: 0o600, flush: true });
        await rename(`${this.#path}.new`, this.#path);
      } catch (thrown) {
        this.#isUnsaved = true;
        this.#options.log.warn("cannot write the record of images, will retry", { error: messageOf(thrown) });
      }
    });
  }
}
