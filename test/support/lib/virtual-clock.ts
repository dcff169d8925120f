import type { Clock } from "#lib/clock.ts";
import { type FleetDate, fleetDate } from "#lib/dates.ts";

/** A clock that a test advances. Timers that are due at the same time run in the order in which they were set. */
export class VirtualClock implements Clock {
  #nowMs: number;
  #nextId = 0;
  readonly #timers = new Map<number, { readonly dueMs: number; readonly action: () => void }>();

  constructor(startMs = 1_700_000_000_000) {
    this.#nowMs = startMs;
  }

  now(): FleetDate {
    return fleetDate(this.nowMs());
  }

  nowMs(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, action: () => void): () => void {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#timers.set(id, { dueMs: this.#nowMs + Math.max(0, delayMs), action });
    return () => this.#timers.delete(id);
  }

  /** Number of waiting timers. An idle room has none. */
  get pending(): number {
    return this.#timers.size;
  }

  /** Runs all timers due within `durationMs`, each at its own time, including timers that they set. */
  advance(durationMs: number): void {
    const endMs = this.#nowMs + durationMs;
    for (;;) {
      const next = this.#firstDueBy(endMs);
      if (next === undefined) break;
      this.#timers.delete(next.id);
      this.#nowMs = Math.max(this.#nowMs, next.dueMs);
      next.action();
    }
    this.#nowMs = endMs;
  }

  /** Lets time pass without running timers, as in a blocked process. They run late, at the next `advance`. */
  block(durationMs: number): void {
    this.#nowMs += durationMs;
  }

  #firstDueBy(endMs: number): { id: number; dueMs: number; action: () => void } | undefined {
    let first: { id: number; dueMs: number; action: () => void } | undefined;
    for (const [id, timer] of this.#timers) {
      if (timer.dueMs > endMs) continue;
      if (first === undefined || timer.dueMs < first.dueMs) first = { id, ...timer };
    }
    return first;
  }
}
