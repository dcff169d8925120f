/** Keeps a bridge's current errors and its last one, for its figures. */
import { formatTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";

/** The most serious first. */
const sources = ["disk", "commandDisk", "settings", "connection", "sending", "subscription", "state"] as const;
type Source = (typeof sources)[number];
type RecordedError = Omit<NonNullable<BridgeFigures["lastError"]>, "isCurrent">;

const messageLengthMax = 1_024;
const logEveryMs = 10_000;

export class ErrorRecord {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #current = new Map<Source, RecordedError>();
  #last: RecordedError | undefined;
  #nextLogMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  get lastError(): BridgeFigures["lastError"] {
    const current = sources.flatMap((source) => this.#current.get(source) ?? []);
    const [first] = current;
    if (first === undefined) return this.#last && { ...this.#last, isCurrent: false };
    // One error may cause the other: a disk fills up because the destination does not answer.
    const messages = new Set(current.map(({ message }) => message));
    return { ...first, message: Array.from(messages).join(". Also: ").slice(0, messageLengthMax), isCurrent: true };
  }

  /** Sets an error that lasts, or ends it with undefined. */
  setCurrent(source: Source, message: string | undefined): void {
    if (message === undefined) this.#current.delete(source);
    else if (this.#current.get(source)?.message !== message) this.#current.set(source, this.note(message));
  }

  /** Sets why the bridge may not connect yet. This is not kept as the last error, because each new bridge has it briefly. */
  setSettingsProblem(message: string | undefined): void {
    if (message === undefined) this.#current.delete("settings");
    else this.#current.set("settings", this.#buildError(message));
  }

  /** Notes an error that is over at once, such as a dropped message. */
  note(text: string): RecordedError {
    const error = this.#buildError(text);
    if (this.#last?.message === error.message) return this.#last;
    this.#last = error;
    if (this.#clock.monotonicMs() >= this.#nextLogMs) {
      this.#nextLogMs = this.#clock.monotonicMs() + logEveryMs;
      this.#log.warn("a bridge has an error", { error: error.message });
    }
    return this.#last;
  }

  #buildError(text: string): RecordedError {
    return { message: text.slice(0, messageLengthMax), time: formatTime(this.#clock.now()) };
  }
}
