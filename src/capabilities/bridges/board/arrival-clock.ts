/** Gives messages their time of arrival and their age, also on a board that starts without knowing the time. */
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { Random } from "#lib/random.ts";
import { SteadyAges } from "#lib/steady-ages.ts";

export interface Arrival {
  readonly timeMs: number;
  /** 0 if the time is certain. Otherwise a random number for the run of the program that has estimated the time. */
  readonly run: number;
}

const runMax = 0xffff_ffff;
/** A time server answers soon after the uplink has returned: systemd-timesyncd tries every 30 s. */
const holdMsMax = 60_000;
const holdCheckMs = 1_000;

export class ArrivalClock {
  readonly #clock: Clock;
  readonly #certainMs: () => number | undefined;
  readonly #run: number;
  readonly #startedAtMs: number;
  readonly #startedMonotonicMs: number;
  readonly #ages: SteadyAges;
  /** In monotonic time. Undefined until a message without a certain time could have left. */
  #holdEndMs: number | undefined;

  /** `certainMs` returns the time once a time server, a battery, a person or a voter has provided it. */
  constructor(clock: Clock, certainMs: () => number | undefined, random: Random) {
    this.#clock = clock;
    this.#certainMs = certainMs;
    this.#run = 1 + random.below(runMax);
    this.#startedAtMs = epochMs(clock.now());
    this.#startedMonotonicMs = clock.monotonicMs();
    this.#ages = new SteadyAges(clock);
  }

  stampArrival(): Arrival {
    const certainMs = this.#certainMs();
    if (certainMs === undefined) return { timeMs: this.#estimateTimeMs(), run: this.#run };
    this.#ages.observe(certainMs);
    return { timeMs: certainMs, run: 0 };
  }

  /** Returns the age, or a lower bound if the age is unknown. So a wrong clock never makes a message expire. */
  measureAgeMs({ timeMs, run }: Arrival): number {
    if (run === this.#run) return Math.max(0, this.#estimateTimeMs() - timeMs);
    const certainMs = this.#certainMs();
    return run === 0 && certainMs !== undefined ? this.#ages.measureMs(timeMs, certainMs) : this.#measureUptimeMs();
  }

  /** Replaces an estimate of this run with the real time, if the clock has been set since. */
  correctArrival(arrival: Arrival): Arrival {
    const certainMs = this.#certainMs();
    if (arrival.run !== this.#run || certainMs === undefined) return arrival;
    return { timeMs: certainMs - this.measureAgeMs(arrival), run: 0 };
  }

  /**
   * Call this when a message could leave. Returns 0, or the time after which to ask again while its date may yet be
   * corrected. Messages wait only once in a run, because some boards never learn the time.
   */
  measureHoldMs({ run }: Arrival): number {
    if (run !== this.#run || this.#certainMs() !== undefined) return 0;
    const nowMs = this.#clock.monotonicMs();
    this.#holdEndMs ??= nowMs + holdMsMax;
    return Math.max(0, Math.min(holdCheckMs, this.#holdEndMs - nowMs));
  }

  /** The time at the start plus the time since then. It does not jump when the clock is set. */
  #estimateTimeMs(): number {
    return this.#startedAtMs + this.#measureUptimeMs();
  }

  #measureUptimeMs(): number {
    return this.#clock.monotonicMs() - this.#startedMonotonicMs;
  }
}
