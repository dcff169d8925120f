import type { Clock } from "#lib/clock.ts";
import { type FleetDate, fleetDate } from "#lib/dates.ts";
import { VirtualClock } from "./virtual-clock.ts";

/** A machine's clock in virtual time, whose date can be set apart from its monotonic time. */
export class SettableClock implements Clock {
  readonly time = new VirtualClock(0);
  #offsetMs: number;

  constructor(dateMs: number) {
    this.#offsetMs = dateMs;
  }

  set(dateMs: number): void {
    this.#offsetMs = dateMs - this.time.nowMs();
  }

  nowMs(): number {
    return this.#offsetMs + this.time.nowMs();
  }

  now(): FleetDate {
    return fleetDate(this.nowMs());
  }

  monotonicMs(): number {
    return this.time.monotonicMs();
  }

  after(delayMs: number, action: () => void): () => void {
    return this.time.after(delayMs, action);
  }
}
