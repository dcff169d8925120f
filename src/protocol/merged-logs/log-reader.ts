/** Reads one container's log in any number of reads, across restarts and lost connections, each line once. */
import { ApiError } from "#api/api-error.ts";
import { splitLines } from "#lib/line-splitter.ts";
import { utf8Length } from "#lib/utf8-length.ts";
import { createLineParser, LogPosition, type TimedText } from "./log-position.ts";
import type { LogLine, LogPort, LogRead, LogSource } from "./log-source.ts";

export interface ReadOptions {
  readonly follow: boolean;
  readonly previous?: boolean | undefined;
  /** For the first read of each log that exists at the start. */
  readonly tailLines?: number | undefined;
  readonly sinceSeconds?: number | undefined;
  /** Only lines that contain this text, in any case. */
  readonly search?: string | undefined;
  /** Leaves out lines of a log that grows too fast, and says so. `tailLines` then limits every read. */
  readonly maySkip?: boolean | undefined;
  /** For each log. It ends with the line that reaches this size. */
  readonly limitBytes?: number | undefined;
  readonly lineLengthMax: number;
}

export interface ReaderContext {
  readonly port: LogPort;
  readonly options: ReadOptions;
  /** When the merge began, by `port.nowMs`. */
  readonly startMs: number;
  readonly signal: AbortSignal;
  /** Resolves when more lines may come. */
  emit(lines: readonly LogLine[]): Promise<void>;
}

/** With `maySkip`, the most that a stream may bring in a second. Each line counts for its text and its timestamp. */
const floodLength = 64 * 1024;
const floodNote =
  "[Bramble has left out some lines above, because this log grows too fast. `bramble logs` shows all that the board still has.]";

/** Whether a read was refused, as opposed to a board or voter that does not answer. */
export function isAnswerOfBoard(thrown: unknown): boolean {
  return thrown instanceof ApiError && [400, 404, 500].includes(thrown.code);
}

export class LogReader {
  readonly #context: ReaderContext;
  readonly #position = new LogPosition();
  /** The source at the last complete read. */
  #known: LogSource | undefined;
  /** The number of last lines to begin with; undefined for all. */
  #tailLines: number | undefined;
  #sinceSeconds: number | undefined;
  /** The container may have restarted unseen. */
  #wasCut = false;
  #isFlooding = false;
  #leftBytes: number;

  /** `isNew`: the log has begun after the merge, so all of it is wanted. */
  constructor(context: ReaderContext, isNew: boolean) {
    const { tailLines, sinceSeconds, maySkip, limitBytes = Number.POSITIVE_INFINITY } = context.options;
    this.#leftBytes = limitBytes;
    this.#context = context;
    this.#tailLines = isNew && !maySkip ? undefined : tailLines;
    this.#sinceSeconds = sinceSeconds;
  }

  /** Whether the log's container has ended, and all that it wrote was read. */
  hasRead({ run, isRunning }: LogSource): boolean {
    return !isRunning && !this.#wasCut && this.#known?.run === run && !this.#known.isRunning;
  }

  get isAtLimit(): boolean {
    return this.#leftBytes <= 0;
  }

  /** A stream would only be closed again. */
  get isFlooding(): boolean {
    return this.#isFlooding;
  }

  /** Reads up to the log's present end. */
  async catchUp(source: LogSource): Promise<void> {
    try {
      if (this.#known === undefined && this.#position.isAtStart) await this.#readFirst(source);
      else await this.#readFurther(source);
      this.#known = source;
      this.#wasCut = false;
    } catch (thrown) {
      this.#noteCut();
      throw thrown;
    }
  }

  /** Resolves if the log can be read. Changes nothing. */
  async probe(source: LogSource): Promise<void> {
    await this.#readLastLine(source);
  }

  /** Reads new lines as they come, until the container ends or floods. Call it after `catchUp`. */
  async follow(source: LogSource): Promise<void> {
    try {
      // After a gap, the next `catchUp` finds out what has happened.
      await this.#read(source, { follow: true, previous: false, ...this.#findStart() }, { mustOverlap: true });
    } catch (thrown) {
      this.#noteCut();
      throw thrown;
    }
  }

  #noteCut(): void {
    this.#wasCut = true;
    if (this.#context.options.maySkip || this.#known !== undefined || this.#tailLines === undefined) return;
    // The last lines at the board's return are not enough: a follower is owed all that were written since its start.
    this.#tailLines = undefined;
    this.#sinceSeconds = 0;
  }

  async #readFirst(source: LogSource): Promise<void> {
    const previous = this.#context.options.previous ?? false;
    if (this.#tailLines === 0) {
      const last = await this.#readLastLine(source);
      if (last !== undefined) this.#position.beginRead()(last);
    } else await this.#read(source, { follow: false, previous, tailLines: this.#tailLines, ...this.#findStart() });
  }

  async #readFurther(source: LogSource): Promise<void> {
    const hasRestarted = this.#known !== undefined && this.#known.run !== source.run;
    const { isAtStart } = this.#position;
    if (hasRestarted || !(isAtStart || this.#isFlooding)) {
      if (!isAtStart && (await this.#readOn(source, { previous: false, mustOverlap: true }))) return;
      // The last line may be the previous container's, also before a listing shows the restart. Most have no previous one.
      await this.#readOn(source, { previous: true, mustOverlap: !hasRestarted }).catch((thrown: unknown) => {
        if (!isAnswerOfBoard(thrown)) throw thrown;
      });
    }
    await this.#readOn(source, { previous: false, mustOverlap: false });
  }

  /** Returns false if the overlap is missing. */
  async #readOn(source: LogSource, { previous, mustOverlap }: { previous: boolean; mustOverlap: boolean }) {
    const { options, emit } = this.#context;
    const tailLines = options.maySkip ? options.tailLines : undefined;
    const count = await this.#read(
      source,
      { follow: false, previous, tailLines, ...this.#findStart() },
      { mustOverlap },
    );
    if (count === "gap") return false;
    this.#isFlooding = tailLines !== undefined && count >= tailLines;
    if (this.#isFlooding) await emit([{ source, time: this.#position.time, text: floodNote }]);
    return true;
  }

  #findStart(): Pick<LogRead, "fromLine" | "sinceMs" | "sinceSeconds"> {
    if (!this.#position.isAtStart) return this.#position.start;
    if (this.#sinceSeconds === undefined) return {};
    const { port, startMs } = this.#context;
    return { sinceSeconds: Math.max(1, this.#sinceSeconds + Math.round((port.nowMs() - startMs) / 1_000)) };
  }

  /** Emits the new lines, and returns their number. With `mustOverlap`, returns "gap" instead if the last known line is missing. */
  async #read(source: LogSource, read: LogRead, { mustOverlap = false } = {}): Promise<number | "gap"> {
    const { options, emit } = this.#context;
    const search = options.search?.toLowerCase();
    const isNew = this.#position.beginRead();
    const isFlood = read.follow && options.maySkip ? this.#createFloodMeter() : () => false;
    let hasOverlap = !mustOverlap || this.#position.isAtStart;
    let count = 0;
    for await (const lines of this.#readLines(source, read)) {
      if (!hasOverlap && lines[0] !== undefined && !this.#position.isOverlap(lines[0])) return "gap";
      hasOverlap = true;
      const fresh = lines.filter(isNew);
      const found = search === undefined ? fresh : fresh.filter(({ text }) => text.toLowerCase().includes(search));
      const wanted = options.limitBytes === undefined ? found : found.filter(({ text }) => this.#spend(text));
      count += fresh.length;
      if (wanted.length > 0) await emit(wanted.map(({ time, text }) => ({ source, time, text })));
      if (this.isAtLimit || isFlood(fresh)) break;
    }
    return hasOverlap ? count : "gap";
  }

  #spend(text: string): boolean {
    const fits = !this.isAtLimit;
    this.#leftBytes -= utf8Length(text) + 1;
    return fits;
  }

  async #readLastLine(source: LogSource): Promise<TimedText | undefined> {
    let last: TimedText | undefined;
    for await (const lines of this.#readLines(source, { follow: false, previous: false, tailLines: 1 }))
      last = lines.at(-1);
    return last;
  }

  async *#readLines(source: LogSource, read: LogRead): AsyncGenerator<readonly TimedText[]> {
    const { port, options, signal } = this.#context;
    const parse = createLineParser();
    for await (const lines of splitLines(port.read(source, read, signal), options.lineLengthMax))
      if (lines.length > 0) yield lines.map(parse);
  }

  /** Returns a function that takes each batch, and says whether this second has brought too much. */
  #createFloodMeter(): (lines: readonly TimedText[]) => boolean {
    let second = 0;
    let length = 0;
    return (lines) => {
      const now = Math.floor(this.#context.port.nowMs() / 1_000);
      length = lines.reduce((sum, { time, text }) => sum + time.length + text.length, now === second ? length : 0);
      second = now;
      return length > floodLength;
    };
  }
}
