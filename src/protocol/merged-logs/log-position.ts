import type { LogRead } from "./log-source.ts";

const stamped = /^\d{4}-\d\d-\d\dT[\d:.]+Z /;

export interface TimedText {
  readonly time: string;
  readonly text: string;
}

/** Returns a parser for the lines of one read. A piece of a long line has no timestamp, and gets that of its start. */
export function createLineParser(): (line: string) => TimedText {
  let time = "";
  return (line) => {
    const [stamp = ""] = stamped.exec(line) ?? [];
    if (stamp !== "") time = stamp.trimEnd();
    return { time, text: line.slice(stamp.length) };
  };
}

/**
 * How far a log has been read. Streams are never resumed, so the next read begins at the last line. Its timestamp serves
 * only as that line's name: whatever follows it is new, also with an earlier date.
 */
export class LogPosition {
  #last: TimedText | undefined;
  /** The number of lines in a row that had the last one's timestamp. */
  #count = 0;

  get time(): string {
    return this.#last?.time ?? "";
  }

  get isAtStart(): boolean {
    return this.#last === undefined;
  }

  /** Where to read next. `sinceMs` is for a board that cannot find a line, and is a little early. */
  get start(): Pick<LogRead, "fromLine" | "sinceMs"> {
    return this.time === "" ? {} : { fromLine: this.time, sinceMs: Date.parse(this.time) - 1 };
  }

  /** Whether a read that begins with this line goes on from here. */
  isOverlap({ time }: TimedText): boolean {
    return time === this.time || (time < this.time && Date.parse(time) >= Date.parse(this.time) - 1);
  }

  /** Returns the filter for the lines of one read. It accepts the new ones, and moves this position behind them. */
  beginRead(): (line: TimedText) => boolean {
    let known = this.#count;
    let isPast = this.isAtStart;
    return (line) => {
      if (!isPast && this.isOverlap(line)) {
        if (line.time === this.time) known -= 1;
        // A read of the last lines may have begun among those of one timestamp, and then has not counted all.
        isPast = known <= 0 && line.text === this.#last?.text;
        return false;
      }
      isPast = true;
      this.#count = line.time === this.time ? this.#count + 1 : 1;
      this.#last = line;
      return true;
    };
  }
}
