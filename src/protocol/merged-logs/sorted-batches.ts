/**
 * Gathers the lines of many logs briefly, and writes them sorted by time. It waits for a pause, never for a certain log,
 * so neither a silent board nor a flooding one holds up the others.
 */
import type { LogLine, LogSource, Timer } from "./log-source.ts";

export interface BatchOptions {
  readonly timer: Timer;
  readonly follow: boolean;
  /** A batch is written at once when it has this many characters. */
  readonly lengthMax: number;
  /** Resolves when more may be written. Never rejects. */
  write(lines: readonly LogLine[]): Promise<void> | void;
}

/** A batch is written after a pause of `quietMs`, and at the latest after `ageMsMax`. */
const ofOldLines = { quietMs: 250, ageMsMax: 1_000 };
const ofLiveLines = { quietMs: 50, ageMsMax: 200 };
/** What a line costs beside its text, counted as characters. */
const lineCost = 100;

export class SortedBatches {
  readonly #options: BatchOptions;
  #lines: { readonly line: LogLine; readonly order: string }[] = [];
  /** The newest time of each log in the batch. Lines sort by it, so that a log keeps its order if its clock goes back. */
  readonly #newest = new Map<LogSource, string>();
  #length = 0;
  #firstMs = 0;
  #lastMs = 0;
  #timeouts = ofOldLines;
  #isWaiting = false;
  #written = Promise.resolve();

  constructor(options: BatchOptions) {
    this.#options = options;
  }

  /** Waits while earlier batches are unwritten. Callers go on in their order, so logs take turns. */
  async add(lines: readonly LogLine[]): Promise<void> {
    await this.#written;
    this.#lastMs = this.#options.timer.nowMs();
    if (this.#lines.length === 0) this.#firstMs = this.#lastMs;
    for (const line of lines) {
      let order = this.#newest.get(line.source) ?? "";
      if (line.time > order) order = line.time;
      this.#newest.set(line.source, order);
      this.#lines.push({ line, order });
      this.#length += line.text.length + lineCost;
    }
    if (this.#length >= this.#options.lengthMax) await this.flush();
    else if (!this.#isWaiting) void this.#flushWhenDue();
  }

  flush(): Promise<void> {
    if (this.#lines.length === 0) return this.#written;
    const sorted = this.#lines.sort((one, other) => Number(one.order > other.order) - Number(one.order < other.order));
    this.#lines = [];
    this.#newest.clear();
    this.#length = 0;
    if (this.#options.follow) this.#timeouts = ofLiveLines;
    this.#written = this.#written.then(() => this.#options.write(sorted.map(({ line }) => line)));
    return this.#written;
  }

  async #flushWhenDue(): Promise<void> {
    const { timer } = this.#options;
    this.#isWaiting = true;
    while (this.#lines.length > 0) {
      await timer.pause(ofLiveLines.quietMs);
      const { quietMs, ageMsMax } = this.#timeouts;
      const nowMs = timer.nowMs();
      // A clock that was set back must not hold the batch.
      if (Math.abs(nowMs - this.#lastMs) >= quietMs || Math.abs(nowMs - this.#firstMs) >= ageMsMax) await this.flush();
    }
    this.#isWaiting = false;
  }
}
