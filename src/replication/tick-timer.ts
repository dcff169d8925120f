/**
 * A timer with ticks of equal length. It delays ticks that have no effect until the next one that may have one, so that
 * an idle voter wakes up less often.
 */
import type { Clock } from "#lib/clock.ts";

export interface TickTimerOptions {
  readonly clock: Clock;
  readonly tickMs: number;
  readonly tick: () => void;
  /** The number of ticks, at least 1, until the next one that may have an effect, if nothing else happens first. */
  readonly ticksToEffect: () => number;
}

export class TickTimer {
  readonly #options: TickTimerOptions;
  /** The end of the last counted tick. */
  #countedMs: number;
  /** The ticks that are still to be counted when the timer fires. */
  #awaited = 0;
  #isStopped = false;
  #cancel = () => {};

  constructor(options: TickTimerOptions) {
    this.#options = options;
    this.#countedMs = options.clock.monotonicMs();
    this.update();
  }

  /**
   * Counts the ticks that have passed. Call this before anything that depends on their number. The last awaited tick is
   * left to the timer: after a pause of the whole process, messages that arrived meanwhile come first.
   */
  catchUp(): void {
    if (this.#awaited > 1) this.#runTicks(Math.min(this.#uncountedTicks(), this.#awaited - 1));
  }

  /** Moves the timer earlier if needed. Call this after any event that may make a tick due sooner. */
  update(): void {
    if (this.#isStopped || this.#awaited === 1) return;
    const { clock, tickMs, ticksToEffect } = this.#options;
    const needed = this.#uncountedTicks() + ticksToEffect();
    if (this.#awaited > 0 && this.#awaited <= needed) return;
    this.#awaited = needed;
    this.#cancel();
    this.#cancel = clock.after(this.#countedMs + needed * tickMs - clock.monotonicMs(), () => this.#fire());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #fire(): void {
    this.#runTicks(this.#awaited);
    // Count from now, so that a late timer does not shorten the following ticks.
    this.#countedMs = this.#options.clock.monotonicMs();
    this.update();
  }

  #uncountedTicks(): number {
    const { clock, tickMs } = this.#options;
    return Math.floor((clock.monotonicMs() - this.#countedMs) / tickMs);
  }

  #runTicks(ticks: number): void {
    for (let counted = 0; counted < ticks && !this.#isStopped; counted += 1) {
      this.#awaited -= 1;
      this.#countedMs += this.#options.tickMs;
      this.#options.tick();
    }
  }
}
