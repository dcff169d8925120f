/** Judges a simulated month from outside: by the containers that really started, and by what reached the board's disk. */
import type { NextTime } from "#capabilities/board-jobs/board/local-times.ts";
import type { JobRecord } from "#capabilities/board-jobs/board/record.ts";
import { jobReportSchema, type Run } from "#capabilities/board-jobs/contract/run.ts";
import type { Sightings } from "../sometimes.ts";

/** What the judge reads of the simulated world. */
interface Moment {
  readonly trueMs: number;
  readonly isDateRight: boolean;
}

interface Start {
  readonly trueMs: number;
  readonly scheduledMs: number;
  readonly boots: number;
  readonly isDateRight: boolean;
}

interface Month {
  readonly title: string;
  readonly next: NextTime;
  readonly beginMs: number;
  readonly sightings: Sightings;
}

const dayMs = 86_400_000;

export class MonthJudge {
  readonly #month: Month;
  readonly #starts: Start[] = [];
  /** The periods of scheduled times that the record has called missed. */
  readonly #missed: { afterMs: number; untilMs: number }[] = [];
  #saved: JobRecord | undefined;
  #settings = 0;
  #boots = 0;

  constructor(month: Month) {
    this.#month = month;
  }

  require(holds: boolean, what: string): void {
    if (!holds) throw new Error(`${this.#month.title}: ${what}`);
  }

  noteEvent(event: string, { trueMs, isDateRight }: Moment): void {
    // A clock that was ahead has called the future missed. That excuses nothing once the clock is right.
    if (isDateRight) for (const period of this.#missed) period.untilMs = Math.min(period.untilMs, trueMs);
    if (event === "clock set wrong") this.#settings += 1;
    if (event === "power cut") this.#boots += 1;
  }

  noteSaved(record: JobRecord): void {
    const before = this.#saved;
    this.#saved = record;
    if (record.totals.missed === (before?.totals.missed ?? 0)) return;
    this.#month.sightings.sometimes("missed");
    const entry = record.runs.findLast(({ outcome }) => outcome === "Missed");
    this.require(entry?.message !== undefined, "a miss has no entry with a cause");
    // A clock that has gone back makes the board count from an earlier date.
    const untilMs = entry?.scheduledMs ?? 0;
    const handledMs = before?.handledMs ?? 0;
    const afterMs = this.#settings === 0 ? handledMs : Math.min(handledMs, this.#findLastStartBefore(untilMs));
    this.#missed.push({ afterMs, untilMs });
  }

  noteStart(run: Run | undefined, { trueMs, isDateRight }: Moment): void {
    const { next, sightings } = this.#month;
    const scheduledMs = run?.scheduledMs ?? 0;
    const start = { trueMs, scheduledMs, isDateRight, boots: this.#boots };
    const name = new Date(scheduledMs).toISOString();
    if (run?.isDateUnsure) sightings.sometimes("run by an estimate");
    if (isDateRight && trueMs - scheduledMs > 60_000) sightings.sometimes("made up");
    this.require(!isDateRight || scheduledMs <= trueMs, `the run of ${name} is early`);
    // A date can come twice only on a clock that somebody has set wrong, and then one of the two runs was made by it.
    for (const other of this.#starts.filter((earlier) => earlier.scheduledMs === scheduledMs))
      this.require(this.#settings > 0 && !(other.isDateRight && isDateRight), `the run of ${name} is doubled`);
    // One run may be made up just before a regular one. A third needs real time, or a restart.
    const third = this.#starts.at(-2);
    const usualMs = Math.min(
      ...this.#starts.slice(-2).map((each) => next(each.scheduledMs) - each.scheduledMs),
      next(scheduledMs) - scheduledMs,
    );
    if (third?.boots === this.#boots)
      this.require(trueMs - third.trueMs >= usualMs / 2 - 5_000, `a burst ends with ${name}`);
    this.#starts.push(start);
  }

  /** From `calmMs` on, the clock was right and the power stayed. */
  finish(record: JobRecord, nowMs: number, calmMs: number): void {
    const { next, beginMs } = this.#month;
    const started = new Set(this.#starts.map(({ scheduledMs }) => scheduledMs));
    let owed = 0;
    for (let atMs = next(beginMs); next(atMs) < nowMs - dayMs / 4; atMs = next(atMs)) {
      owed += 1;
      const isNoted = this.#missed.some(({ afterMs, untilMs }) => afterMs < atMs && atMs <= untilMs);
      this.require(started.has(atMs) || isNoted, `the run of ${new Date(atMs).toISOString()} was missed in silence`);
    }
    const { succeeded, failed, missed } = record.totals;
    const running = record.runs.filter(({ outcome }) => outcome === "Running").length;
    this.require(
      Math.abs(succeeded + failed + running - this.#starts.length) <= running,
      "the totals miscount the runs",
    );
    this.require(succeeded + failed + running + missed >= owed, "the totals lack runs");
    const isDue = next(calmMs + 2.5 * dayMs) < nowMs - 60_000;
    this.require(!isDue || (this.#starts.at(-1)?.trueMs ?? 0) > calmMs + 2 * dayMs, "the job has fallen silent");
    this.require(jobReportSchema.safeParse({ revision: 1, ...record }).success, "the record is beyond its limits");
  }

  #findLastStartBefore(atMs: number): number {
    return Math.max(0, ...this.#starts.map(({ scheduledMs }) => scheduledMs).filter((each) => each < atMs));
  }
}
