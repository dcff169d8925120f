import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { Pacer } from "#lib/pacer.ts";
import type { Random } from "#lib/random.ts";

/** The longest delay that `setTimeout` supports. With a longer one, it fires immediately. */
const timeoutMsMax = 2 ** 31 - 1;

/** Waits longer than this get an extra millisecond, so that an early timer does not wake the process twice. */
const exactWaitMsMax = 50;

/** The machine's own time. */
export const systemClock: Clock = {
  now: () => fleetDate(Date.now()),
  monotonicMs: () => performance.now(),
  after(delayMs, action) {
    if (delayMs <= 0) {
      // Use `setImmediate`, because `setTimeout` turns a delay of 0 into 1 ms.
      const immediate = setImmediate(action);
      return () => clearImmediate(immediate);
    }
    const dueMs = performance.now() + delayMs;
    let timer: NodeJS.Timeout;
    const wait = (restMs: number) => {
      timer = setTimeout(
        () => {
          // Node counts whole milliseconds, so about every third timer fires slightly early.
          const stillMs = dueMs - performance.now();
          if (stillMs > 0) wait(stillMs);
          else action();
        },
        Math.min(Math.ceil(restMs) + (restMs > exactWaitMsMax ? 1 : 0), timeoutMsMax),
      );
    };
    wait(delayMs);
    return () => clearTimeout(timer);
  },
  pauseIfBusy: () => pacer.pauseIfBusy(),
};

const pacer: Pacer = new Pacer(systemClock);

/** Random numbers from `Math.random`; not for secrets. */
export const systemRandom: Random = {
  next: () => Math.random(),
  below: (bound) => Math.floor(Math.random() * bound),
};
