/** Saves a voter's series, and reads them again. A save adds only the steps that have changed since the last one. */
import pLimit from "p-limit";
import type { Environment } from "#client/controller.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Excerpt } from "./excerpt.ts";
import { savedRanges } from "./series.ts";
import type { SeriesTable } from "./series-table.ts";

/** The file with the charts. Its methods reject if the disk fails. */
export interface ChartsFile {
  /** Yields what is saved, newest first, and skips what is damaged. */
  read(): AsyncIterable<Excerpt>;
  /** Whether `read` has skipped something. */
  readonly wasDamaged: boolean;
  /** Whether the file is missing, damaged, or mostly outdated. */
  readonly needsRewrite: boolean;
  append(excerpts: Iterable<Excerpt>): Promise<void>;
  rewrite(excerpts: Iterable<Excerpt>): Promise<void>;
}

/** Problems that begin together share one save. */
const gatherMs = 3_000;
/** Forgotten series leave the file at most this often. Short-lived Jobs would otherwise rewrite it with each save. */
const purgeEveryMs = 7 * 24 * 60 * 60_000;

export class ChartSaver {
  readonly #table: SeriesTable;
  readonly #file: ChartsFile;
  readonly #environment: Environment;
  readonly #signal: AbortSignal;
  readonly #inTurn = pLimit(1);
  #isLoaded = false;
  #fault: string | undefined;
  #isProblemWaiting = false;
  /** Each save for a problem moves this monotonic time ahead. It may lead the present by a burst of saves. */
  #paidUntilMs = Number.NEGATIVE_INFINITY;
  #rewrittenMs = Number.NEGATIVE_INFINITY;

  constructor(table: SeriesTable, file: ChartsFile, environment: Environment, signal: AbortSignal) {
    this.#table = table;
    this.#file = file;
    this.#environment = environment;
    this.#signal = signal;
  }

  /** What has gone wrong with the file, for the readers of the charts. */
  get note(): string | undefined {
    if (this.#fault !== undefined) return `This voter cannot keep the charts: ${this.#fault}. Check its disk.`;
    return this.#file.wasDamaged ? "Some saved measurements of this voter were damaged, and are left out." : undefined;
  }

  /** Reads the file. Call it once the fleet's boards are known, because they decide how many series fit. */
  load(): Promise<void> {
    return this.#enqueue(() => this.#load());
  }

  save(withMinutes: boolean): Promise<void> {
    return this.#enqueue(async () => {
      // A file that could not be read must not be replaced.
      if (!this.#isLoaded) await this.#load();
      await this.#write(withMinutes);
    });
  }

  /** Saves soon, or as soon as the limit on such saves allows. */
  saveForProblem(): void {
    if (this.#isProblemWaiting) return;
    this.#isProblemWaiting = true;
    const { clock } = this.#environment;
    const { burstMax, everyMs } = lifetimes.savedCharts;
    const nowMs = clock.monotonicMs();
    this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs) + everyMs;
    const waitMs = Math.max(gatherMs, this.#paidUntilMs - burstMax * everyMs - nowMs);
    delay(clock, waitMs, this.#signal).then(
      () => {
        this.#isProblemWaiting = false;
        return this.save(true);
      },
      // The voter is stopping, which saves too.
      () => {},
    );
  }

  #enqueue(job: () => Promise<void>): Promise<void> {
    return this.#inTurn(job).then(
      () => {
        this.#fault = undefined;
      },
      (error: unknown) => {
        this.#fault = messageOf(error);
        this.#environment.log.warn("cannot read or save the charts", { error: this.#fault });
      },
    );
  }

  async #load(): Promise<void> {
    const { clock } = this.#environment;
    for await (const excerpt of this.#file.read()) {
      this.#table.open(excerpt.key)?.merge(excerpt, epochMs(clock.now()), true);
      await clock.pauseIfBusy?.();
    }
    this.#isLoaded = true;
  }

  async #write(withMinutes: boolean): Promise<void> {
    const nowMs = this.#environment.clock.monotonicMs();
    const isPurgeDue = this.#table.hasDropped && nowMs - this.#rewrittenMs >= purgeEveryMs;
    if (!this.#file.needsRewrite && !isPurgeDue) return this.#file.append(this.#take("unsaved", withMinutes));
    this.#table.hasDropped = false;
    this.#rewrittenMs = nowMs;
    return this.#file.rewrite(this.#take("all", true));
  }

  /** Steps count as saved once they are taken. If the write fails, the file asks for a rewrite. */
  *#take(which: "all" | "unsaved", withMinutes: boolean): Iterable<Excerpt> {
    for (const [key, series] of this.#table.entries()) {
      for (const range of savedRanges(withMinutes)) {
        const part = series.excerpt(range, which);
        series.markSaved(range);
        if (part.strides.length > 0) yield { key, ...part };
      }
    }
  }
}
