/** Gathers changes of the fleet part, because a message costs a board more bytes than a dozen changed endpoints do. */
import type { Clock } from "#lib/clock.ts";

/** A rollout often changes an EndpointSlice several times within this. */
const gatherMs = 10;
/** So many urgent flushes may follow each other quickly. */
const burstMax = 10;
/**
 * After that, they are this far apart. A board waits 2 s before it stops a pod that has left its Services, and the
 * boards of other voters must have heard of it by then.
 */
const urgentEveryMs = 500;
const gatherOthersMs = 2_000;

export class FlushTimer {
  readonly #clock: Clock;
  readonly #flush: () => void;
  #pending: { readonly dueMs: number; readonly cancel: () => void } | undefined;
  /** Each flush moves this time on by `urgentEveryMs`. It runs ahead of the clock during a burst. */
  #pacedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, flush: () => void) {
    this.#clock = clock;
    this.#flush = flush;
  }

  schedule(isUrgent: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const urgentMs = Math.max(nowMs + gatherMs, this.#pacedMs - (burstMax - 1) * urgentEveryMs);
    const dueMs = isUrgent ? urgentMs : nowMs + gatherOthersMs;
    if (this.#pending !== undefined && this.#pending.dueMs <= dueMs) return;
    this.cancel();
    const cancel = this.#clock.after(dueMs - nowMs, () => {
      this.#pending = undefined;
      this.#pacedMs = Math.max(this.#pacedMs, this.#clock.monotonicMs()) + urgentEveryMs;
      this.#flush();
    });
    this.#pending = { dueMs, cancel };
  }

  cancel(): void {
    this.#pending?.cancel();
    this.#pending = undefined;
  }
}
