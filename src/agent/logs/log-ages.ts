/** Tells the ages of a log's lines and runs from their dates, which the kernel's clock has written. Pure. */
import { type Clock, type KernelStep, kernelNow } from "#lib/clock.ts";
import { kernelMs } from "#lib/dates.ts";

export interface LogClock {
  readonly nowMs: number;
  readonly steps: readonly KernelStep[];
}

/** Standard output and standard error are not strictly in order. A date that is further back shows a step of the clock. */
const disorderMsMax = 1_000;

export function readLogClock(clock: Clock): LogClock {
  return { nowMs: kernelMs(kernelNow(clock)), steps: clock.kernelSteps?.() ?? [] };
}

/**
 * The time between the dates of two events. Time that the clock has skipped does not count, and across a step back none
 * does. So in doubt a line seems younger than it is, and `--since` shows it.
 */
function measurePassedMs(earlierMs: number, laterMs: number, { steps }: LogClock): number {
  let passedMs = laterMs - earlierMs;
  if (passedMs < 0) return passedMs < -disorderMsMax ? 0 : passedMs;
  for (const { fromMs, lengthMs } of steps)
    if (lengthMs > 0 && lengthMs <= passedMs && earlierMs <= fromMs && fromMs < laterMs) passedMs -= lengthMs;
  return passedMs;
}

/** Counts the first lines of a log that are older than `ageMs`. It walks back from the present, line by line. */
export function countOlderLines(datesMs: readonly number[], ageMs: number, clock: LogClock): number {
  let passedMs = 0;
  const isOlder = (dateMs: number, index: number) => {
    passedMs += measurePassedMs(dateMs, datesMs[index + 1] ?? clock.nowMs, clock);
    return passedMs > ageMs;
  };
  return datesMs.findLastIndex(isOlder) + 1;
}

/** The ages of a run's start and end. `startMsMax` allows for steps back during the run, which only its lines show. */
export function measureRunAges(run: { startMs: number; endMs?: number | undefined }, clock: LogClock) {
  const { startMs, endMs = clock.nowMs } = run;
  const endAgeMs = measurePassedMs(endMs, clock.nowMs, clock);
  const startAgeMs = endAgeMs + measurePassedMs(startMs, endMs, clock);
  const hasGoneBack = startMs > endMs || clock.steps.some(({ fromMs, lengthMs }) => lengthMs < 0 && fromMs >= startMs);
  return { startMs: startAgeMs, startMsMax: hasGoneBack ? Number.POSITIVE_INFINITY : startAgeMs, endMs: endAgeMs };
}
