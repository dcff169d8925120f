/** Limits the combined byte rate of several streams. */
import { type Clock, delay } from "#lib/clock.ts";
import type { Chunks } from "./ports.ts";

/** Chunks are split into steps of this duration, so that a reader does not mistake a low rate for a stall. */
const stepMs = 250;

export class RateLimiter {
  readonly #clock: Clock;
  readonly #rate: () => number | undefined;
  #freeAtMs = 0;

  /** `rate` is in bytes a second; undefined for no limit. */
  constructor(clock: Clock, rate: () => number | undefined) {
    this.#clock = clock;
    this.#rate = rate;
  }

  async *throttle(chunks: Chunks, signal: AbortSignal): Chunks {
    for await (const chunk of chunks) {
      const rate = this.#rate();
      if (rate === undefined) {
        yield chunk;
        continue;
      }
      const stepBytes = Math.ceil((rate * stepMs) / 1_000);
      for (let at = 0; at < chunk.length; at += stepBytes) {
        const part = chunk.subarray(at, at + stepBytes);
        const nowMs = this.#clock.monotonicMs();
        this.#freeAtMs = Math.max(this.#freeAtMs, nowMs - stepMs) + (part.length / rate) * 1_000;
        if (this.#freeAtMs > nowMs) await delay(this.#clock, this.#freeAtMs - nowMs, signal);
        yield part;
      }
    }
  }
}
