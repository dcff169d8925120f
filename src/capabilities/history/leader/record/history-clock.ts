/**
 * The history's own clock, which orders entries, measures them and ages them. It follows monotonic time, and never goes
 * back. Only the time in which this voter did not run comes from dates.
 */
import { z } from "zod";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";

const readingSchema = z.object({ ms: z.number(), dateMs: z.number() });
/** The history's clock and the fleet's date at the last write. */
type Reading = z.infer<typeof readingSchema>;

const dayMs = 86_400_000;
/** A board without a battery starts with an old date. A time server corrects it within this time. */
export const settleMs = 10 * 60_000;

export class HistoryClock {
  readonly #clock: Clock;
  readonly #startedMs: number;
  /** The first reading that this process has seen. */
  #first: Reading | undefined;
  /** What to add to monotonic time: as the dates tell, and at least so much that no reading is in the future. */
  #offsetMs: number | undefined;
  #offsetMsMin = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startedMs = clock.monotonicMs();
  }

  /** `stored` is the store's current reading, as `formatReading` has made it. */
  nowMs(stored: string | undefined): number {
    const monotonicMs = this.#clock.monotonicMs();
    const dateMs = epochMs(this.#clock.now());
    const last = readingSchema.safeParse(parseJsonOrUndefined(stored ?? "")).data;
    if (last !== undefined) {
      this.#first ??= last;
      this.#offsetMsMin = Math.max(this.#offsetMsMin, last.ms - monotonicMs);
    }
    if (this.#first === undefined) return Math.round(dateMs);
    if (this.#offsetMs === undefined || monotonicMs - this.#startedMs <= settleMs)
      this.#offsetMs = this.#first.ms + limitGapMs(dateMs - this.#first.dateMs) - monotonicMs;
    return Math.round(monotonicMs + Math.max(this.#offsetMs, this.#offsetMsMin));
  }
}

export function formatReading(reading: Reading): string {
  return JSON.stringify(reading);
}

/** A gap of over a year comes from a wrong clock. A shorter one may, too, so it counts as a month at most. */
function limitGapMs(gapMs: number): number {
  return gapMs < 0 || gapMs > 365 * dayMs ? 0 : Math.min(gapMs, 30 * dayMs);
}
