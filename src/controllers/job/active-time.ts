/** Measures how long Jobs have been active. Uses the leader's monotonic clock, because wall clocks of boards jump. */
import type { Job } from "#api/kinds/batch/job.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";

interface Start {
  readonly startTime: string;
  /** How long the Job had been active, by the wall clock, when this leader first saw it. */
  readonly beforeMs: number;
  readonly sinceMs: number;
}

export class ActiveTime {
  readonly #clock: Clock;
  readonly #starts = new Map<string, Start>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  activeMs(key: string, { status: { startTime } }: Job): number {
    if (startTime === undefined) return 0;
    const sinceMs = this.#clock.monotonicMs();
    const known = this.#starts.get(key);
    const beforeMs = Math.max(0, epochMs(this.#clock.now()) - (parseTime(startTime) ?? 0));
    const start = known?.startTime === startTime ? known : { startTime, beforeMs, sinceMs };
    this.#starts.set(key, start);
    return start.beforeMs + sinceMs - start.sinceMs;
  }

  forget(key: string): void {
    this.#starts.delete(key);
  }
}
