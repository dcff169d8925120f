/**
 * Merges the logs of any number of containers on a bounded number of streams. A follower keeps a stream open for as many
 * as it may, and asks the others for their new lines in each round. One log's trouble delays no other.
 */

import pLimit, { type LimitFunction } from "p-limit";
import { ApiError } from "#api/api-error.ts";
import { messageOf } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { isAnswerOfBoard, LogReader, type ReaderContext, type ReadOptions } from "./log-reader.ts";
import type { LogLine, LogListing, LogPort, LogSource } from "./log-source.ts";
import { SortedBatches } from "./sorted-batches.ts";

export interface MergeOptions extends ReadOptions {
  /** The streams that may stay open. Several merges may share them. */
  readonly liveStreams: LimitFunction;
  /** The most reads at once, beside those. */
  readonly readsMax: number;
  readonly batchLengthMax: number;
}

export interface MergeOutput {
  /** Resolves when more may be written. Never rejects. */
  lines(lines: readonly LogLine[]): Promise<void> | void;
  /** A board's logs cannot be read. */
  trouble(board: string, message: string): void;
  /** They can again; or, without `hasAnswered`, its pods are gone. */
  troubleEnded(board: string, hasAnswered: boolean): void;
}

/** The logs that were read at their last attempt, and those that were not. */
export interface MergeOutcome {
  readonly read: number;
  readonly failed: number;
}

interface Log {
  readonly reader: LogReader;
  source: LogSource;
  /** Set while a read waits or runs. Never rejects. */
  work: Promise<void> | undefined;
  failures: number;
  /** Why it cannot be read, once that is worth telling. */
  trouble: string | undefined;
}

/** Rounds are longer in a large fleet, so that a voter opens at most 50 streams a second for them. */
const roundMsMin = 2_000;
const roundMsPerLog = 20;
/** A board without power holds a read for 6 s, so further attempts have streams of their own. */
const retriesMax = 4;
const refusalMsMax = 1_000;
/** A follower tries again by itself. */
const adviceToRetry = /: (try|run the command) again\b.*$/;

/** Ends when all is read, or when `signal` aborts. Throws if the first listing fails, or if the user is refused. */
export async function mergeLogs(
  port: LogPort,
  options: MergeOptions,
  output: MergeOutput,
  signal: AbortSignal,
): Promise<MergeOutcome> {
  const stop = new AbortController();
  const merge = new LogMerge(port, options, output, stop);
  try {
    await untilAborted(untilAborted(merge.run(), stop.signal), signal);
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  } finally {
    stop.abort(new Error("the merge has ended"));
  }
  return merge.outcome;
}

class LogMerge {
  readonly #context: ReaderContext;
  readonly #options: MergeOptions;
  readonly #output: MergeOutput;
  readonly #stop: AbortController;
  readonly #batches: SortedBatches;
  readonly #reads: LimitFunction;
  readonly #retries = pLimit(retriesMax);
  readonly #logs = new Map<string, Log>();
  readonly #boardsInTrouble = new Set<string>();

  constructor(port: LogPort, options: MergeOptions, output: MergeOutput, stop: AbortController) {
    const { follow, batchLengthMax: lengthMax } = options;
    this.#batches = new SortedBatches({ timer: port, follow, lengthMax, write: (lines) => output.lines(lines) });
    const emit = (lines: readonly LogLine[]) => this.#batches.add(lines);
    this.#context = { port, options, startMs: port.nowMs(), signal: stop.signal, emit };
    this.#options = options;
    this.#output = output;
    this.#stop = stop;
    this.#reads = pLimit(options.readsMax);
  }

  get outcome(): MergeOutcome {
    const failed = [...this.#logs.values()].filter(({ failures }) => failures > 0).length;
    return { read: this.#logs.size - failed, failed };
  }

  async run(): Promise<void> {
    const { port, signal } = this.#context;
    let listing = await port.list();
    let isNew = false;
    while (this.#options.follow && !listing.isOver && !this.#areAllAtLimit()) {
      this.#beginRound(listing.sources, { isNew, mayStay: true });
      await port.pause(Math.max(roundMsMin, listing.sources.length * roundMsPerLog));
      signal.throwIfAborted();
      listing = await this.#listAgain(listing);
      isNew = true;
    }
    await this.#finishReads();
    this.#beginRound(listing.sources, { isNew, mayStay: false });
    await this.#finishReads();
    await this.#batches.flush();
  }

  /** Keeps the last listing while the voter does not answer. The reads tell of that. */
  async #listAgain(last: LogListing): Promise<LogListing> {
    return this.#context.port.list().catch((thrown: unknown) => {
      if (isRefusal(thrown)) throw thrown;
      return last;
    });
  }

  #areAllAtLimit(): boolean {
    return this.#logs.size > 0 && this.#logs.values().every(({ reader }) => reader.isAtLimit);
  }

  async #finishReads(): Promise<void> {
    await Promise.all([...this.#logs.values()].map(({ work }) => work));
  }

  #beginRound(sources: readonly LogSource[], how: { readonly isNew: boolean; readonly mayStay: boolean }): void {
    const listed = new Map(sources.map((source) => [`${source.uid} ${source.container}`, source]));
    for (const [key, log] of this.#logs) {
      if (listed.has(key) || log.work !== undefined) continue;
      this.#logs.delete(key);
      this.#tell(log.source.board, false);
    }
    for (const [key, source] of listed) {
      const log = this.#logs.getOrInsertComputed(key, () => this.#createLog(source, how.isNew));
      log.source = source;
      if (log.work !== undefined || log.reader.isAtLimit || log.reader.hasRead(source)) continue;
      log.work = this.#read(log, how.mayStay).finally(() => {
        log.work = undefined;
      });
    }
  }

  #createLog(source: LogSource, isNew: boolean): Log {
    return { reader: new LogReader(this.#context, isNew), source, work: undefined, failures: 0, trouble: undefined };
  }

  async #read(log: Log, mayStay: boolean): Promise<void> {
    const { reader, source } = log;
    const { liveStreams } = this.#options;
    const { signal } = this.#context;
    try {
      // A board that returns gets one round to report the restarts that it had meanwhile.
      const isReturning = mayStay && log.trouble !== undefined;
      await (log.failures > 0 ? this.#retries : this.#reads)(async () => {
        signal.throwIfAborted();
        await (isReturning ? reader.probe(source) : reader.catchUp(source));
      });
      log.failures = 0;
      this.#setTrouble(log, undefined);
      if (
        mayStay &&
        !isReturning &&
        source.isRunning &&
        !reader.isFlooding &&
        !reader.isAtLimit &&
        liveStreams.activeCount < liveStreams.concurrency
      )
        await liveStreams(() => this.#follow(reader, source));
    } catch (thrown) {
      if (signal.aborted) return;
      if (isRefusal(thrown)) return this.#stop.abort(thrown);
      log.failures += 1;
      // In a rollout, a pod or container goes between the listing and the read. The next listing shows that.
      const mayBeGone = mayStay && log.failures === 1 && isAnswerOfBoard(thrown);
      if (!mayBeGone) this.#setTrouble(log, messageOf(thrown).replace(adviceToRetry, ""));
    }
  }

  /** A stream that fails at once is no trouble: the voter may have none to spare, and the next round reads the log. */
  async #follow(reader: LogReader, source: LogSource): Promise<void> {
    const { port } = this.#context;
    const startMs = port.nowMs();
    await reader.follow(source).catch((thrown: unknown) => {
      if (port.nowMs() - startMs >= refusalMsMax) throw thrown;
    });
  }

  #setTrouble(log: Log, trouble: string | undefined): void {
    if (log.trouble === trouble) return;
    log.trouble = trouble;
    this.#tell(log.source.board, true);
  }

  /** Tells once when a board's trouble begins, and once when it ends. */
  #tell(board: string, hasAnswered: boolean): void {
    const message = [...this.#logs.values()].find(({ source, trouble }) => source.board === board && trouble)?.trouble;
    if (this.#boardsInTrouble.has(board) === (message !== undefined)) return;
    if (message === undefined) {
      this.#boardsInTrouble.delete(board);
      this.#output.troubleEnded(board, hasAnswered);
    } else {
      this.#boardsInTrouble.add(board);
      this.#output.trouble(board, message);
    }
  }
}

function isRefusal(thrown: unknown): boolean {
  return thrown instanceof ApiError && (thrown.code === 401 || thrown.code === 403);
}
