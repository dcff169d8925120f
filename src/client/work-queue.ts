/** The keys that a controller must reconcile, now or after a delay. */
import { type BackoffLimits, backoffMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";

export interface WorkQueueOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly backoff?: BackoffLimits;
  /** Called when a key becomes ready for `take`. */
  readonly onReady: () => void;
}

const defaultBackoff: BackoffLimits = { delayMsMin: 50, delayMsMax: 30_000 };

interface Timer {
  readonly dueMs: number;
  readonly cancel: () => void;
}

/**
 * The queue of one controller. It holds each key once. A key that is added while it is being reconciled becomes ready
 * again after `done`, so that no change is missed and no key is reconciled twice at the same time.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  /** The keys that are ready to reconcile, oldest first. */
  readonly #ready = new Set<string>();
  readonly #active = new Set<string>();
  readonly #again = new Set<string>();
  readonly #timers = new Map<string, Timer>();
  readonly #failures = new Map<string, number>();
  #stopped = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  /** Number of ready keys. */
  get size(): number {
    return this.#ready.size;
  }

  /** Number of delayed keys. */
  get delayed(): number {
    return this.#timers.size;
  }

  add(key: string): void {
    if (this.#stopped) return;
    if (this.#active.has(key)) {
      this.#again.add(key);
      return;
    }
    if (this.#ready.has(key)) return;
    this.#ready.add(key);
    this.#options.onReady();
  }

  /** Adds the key after `delayMs`. If it is already delayed, the earlier time counts. */
  addAfter(key: string, delayMs: number): void {
    if (this.#stopped) return;
    if (delayMs <= 0) {
      this.add(key);
      return;
    }
    const dueMs = this.#options.clock.monotonicMs() + delayMs;
    const earlier = this.#timers.get(key);
    if (earlier !== undefined && earlier.dueMs <= dueMs) return;
    earlier?.cancel();
    const cancel = this.#options.clock.after(delayMs, () => {
      this.#timers.delete(key);
      this.add(key);
    });
    this.#timers.set(key, { dueMs, cancel });
  }

  /** Adds the key after a delay that doubles with every failure since the last `forget`; returns that delay. */
  retry(key: string): number {
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    const delayMs = backoffMs(this.#options.backoff ?? defaultBackoff, failures, this.#options.random);
    this.addAfter(key, delayMs);
    return delayMs;
  }

  /** Resets the key's back-off, after a success or a final failure. */
  forget(key: string): void {
    this.#failures.delete(key);
  }

  /** Takes the key that has been ready longest. Call `done` when it is reconciled. */
  take(): string | undefined {
    const [key] = this.#ready;
    if (key === undefined) return undefined;
    this.#ready.delete(key);
    this.#active.add(key);
    return key;
  }

  done(key: string): void {
    this.#active.delete(key);
    if (this.#again.delete(key)) this.add(key);
  }

  /** Removes all keys and timers, and ignores later additions. */
  stop(): void {
    this.#stopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#ready.clear();
    this.#again.clear();
  }
}
