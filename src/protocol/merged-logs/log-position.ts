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

/** How far a log has been read. Streams are never resumed, so the next read overlaps, and its known lines are dropped. */
export class LogPosition {
  /** The newest time that was read, and the number of lines with that time. */
  #time = "";
  #count = 0;

  get time(): string {
    return this.#time;
  }

  get isAtStart(): boolean {
    return this.#count === 0;
  }

  /** The time from which to read next. Boards take milliseconds, so it is a little early. */
  get sinceMs(): number | undefined {
    return this.#time === "" ? undefined : Date.parse(this.#time) - 1;
  }

  isBefore(time: string): boolean {
    return this.#time < time;
  }

  isAfter(time: string): boolean {
    return this.#time > time;
  }

  /** Returns the filter for the lines of one read. It accepts the new ones, and moves this position behind them. */
  beginRead(): (line: TimedText) => boolean {
    let known = this.#count;
    // Behind the first new line, all are new: standard output and standard error are not strictly in order.
    let isPast = false;
    return ({ time }) => {
      if (!isPast && time < this.#time) return false;
      if (!isPast && time === this.#time && known > 0) {
        known -= 1;
        return false;
      }
      isPast = true;
      if (time === this.#time) this.#count += 1;
      else if (time > this.#time) {
        this.#time = time;
        this.#count = 1;
      }
      return true;
    };
  }
}
