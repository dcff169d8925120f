import { epochMs, type FleetDate, type KernelDate, kernelDate, kernelMs } from "./dates.ts";
import { onAbort } from "./on-abort.ts";

/** Time and timers. A clock is always handed in, so that the simulation can replace it. */
export interface Clock {
  /** The fleet's date. It may jump or be wrong, so it measures no durations. */
  now(): FleetDate;
  /** Only a clock that corrects the kernel's date has this method. Use the function `kernelNow`. */
  kernelNow?(): KernelDate;
  /** The last steps of the kernel's clock that this process has noticed, oldest first. */
  kernelSteps?(): readonly KernelStep[];
  /** Milliseconds since an arbitrary start, never decreasing; for durations and deadlines. */
  monotonicMs(): number;
  /** Runs `action` once, after at least `delayMs` of monotonic time. Returns a function that cancels it. */
  after(delayMs: number, action: () => void): () => void;
  /**
   * Call this before a piece of work that may come in large numbers. If this turn of the event loop has lasted long, it
   * returns a promise to wait for; callers continue in the order of their calls. A virtual clock has no such method,
   * because work takes no time there.
   */
  pauseIfBusy?(): Promise<void> | undefined;
}

/** A step of the kernel's clock, from the date `fromMs`. Its length is negative if it went back. */
export interface KernelStep {
  readonly fromMs: number;
  readonly lengthMs: number;
}

/** The kernel's date. Files, the engine and WireGuard have their dates from this clock. */
export function kernelNow(clock: Clock): KernelDate {
  return clock.kernelNow?.() ?? kernelDate(epochMs(clock.now()));
}

/** How far the kernel's date is ahead of the fleet's; negative if it is behind. */
export function kernelLeadMs(clock: Clock): number {
  return clock.kernelNow === undefined ? 0 : kernelMs(clock.kernelNow()) - epochMs(clock.now());
}

/** Resolves after `delayMs`. Rejects with the signal's reason if it aborts first. */
export function delay(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const stopListening = onAbort(signal, () => {
      cancel();
      reject(signal?.reason);
    });
    const cancel = clock.after(delayMs, () => {
      stopListening();
      resolve();
    });
  });
}

/**
 * Starts a timeout, and returns a function that cancels it. It runs as two timers in a row: after a stall of this
 * process, replies that are already waiting are then read before the timeout fires.
 */
export function startDeadline(clock: Clock, limitMs: number, action: () => void): () => void {
  let isCancelled = false;
  const secondHalf = () => {
    if (!isCancelled) cancel = clock.after(limitMs / 2, action);
  };
  let cancel = clock.after(limitMs / 2, () => void Promise.resolve().then(secondHalf));
  return () => {
    isCancelled = true;
    cancel();
  };
}

/** Whether `work` resolves within the limit. Rejects if `work` rejects. */
export function endsWithin(clock: Clock, limitMs: number, work: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = startDeadline(clock, limitMs, () => resolve(false));
    work.then(() => resolve(true), reject).finally(cancel);
  });
}

/** The shortest interval of periodic checks on an idle board. Longer intervals are multiples of it. */
export const pulseMs = 4_000 / 3;

/**
 * Returns the milliseconds until the next multiple of `everyMs`. This aligns periodic tasks, so that the process wakes
 * up once for all of them.
 */
export function msUntilNextInterval(clock: Pick<Clock, "monotonicMs">, everyMs: number): number {
  const restMs = everyMs - (clock.monotonicMs() % everyMs);
  // Because of rounding, a timer may fire just before its multiple. Skip to the next one then.
  return restMs < 0.01 ? restMs + everyMs : restMs;
}
