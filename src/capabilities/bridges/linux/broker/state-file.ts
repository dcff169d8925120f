/**
 * Keeps a part of a local broker's state in one file. A change is written soon, as long as a budget for the card's wear
 * lasts. So occasional changes are safe almost at once, and constant ones cause at most 90 MB of writes a day.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Clock } from "#lib/clock.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { writeDurably } from "#platform/host/write-durably.ts";

/** The budget grows by one byte in each millisecond, up to this size. */
const budgetBytesMax = 2 ** 20;
/** A small file costs this much too, because the card also rewrites the file system's own records. */
const writeBytesMin = 32 * 1_024;

export interface StateFileOptions {
  readonly path: string;
  readonly clock: Clock;
  /** The time for which a change waits for further ones. */
  readonly gatherMs: number;
  readonly readState: () => string;
  readonly onError: (error: unknown) => void;
}

export class StateFile {
  readonly #options: StateFileOptions;
  #savedDigest = "";
  /** The monotonic time at which the budget is, or was, zero. */
  #budgetZeroMs = Number.NEGATIVE_INFINITY;
  #cancelSave: (() => void) | undefined;
  #saving: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(options: StateFileOptions) {
    this.#options = options;
  }

  /** Returns the saved state; undefined if there is none. */
  async read(): Promise<string | undefined> {
    try {
      const text = await readFile(this.#options.path, "utf8");
      this.#savedDigest = digestText(text);
      return text;
    } catch (error) {
      if (hasErrorCode(error, "ENOENT")) return undefined;
      throw error;
    }
  }

  markChanged(): void {
    if (this.#cancelSave !== undefined || this.#isClosed) return;
    const { clock, gatherMs } = this.#options;
    this.#cancelSave = clock.after(Math.max(gatherMs, this.#budgetZeroMs - clock.monotonicMs()), () => {
      this.#cancelSave = undefined;
      this.#saving = this.#saving.then(() => this.#save());
    });
  }

  /** Writes the last changes, whatever is left of the budget. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelSave?.();
    await this.#saving;
    if (this.#cancelSave !== undefined || this.#savedDigest !== "") await this.#save();
  }

  async #save(): Promise<void> {
    const { path, clock, readState, onError } = this.#options;
    const text = readState();
    const digest = digestText(text);
    const isChanged = digest !== this.#savedDigest;
    // An unchanged state costs a part of the budget too, because it took time to compute.
    const costBytes = isChanged ? Math.max(text.length, writeBytesMin) : text.length / 100;
    this.#budgetZeroMs = Math.max(this.#budgetZeroMs, clock.monotonicMs() - budgetBytesMax) + costBytes;
    if (!isChanged) return;
    try {
      await writeDurably(path, text);
      this.#savedDigest = digest;
    } catch (error) {
      onError(error);
      this.markChanged();
    }
  }
}

function digestText(text: string): string {
  return createHash("sha256").update(text).digest("base64");
}
