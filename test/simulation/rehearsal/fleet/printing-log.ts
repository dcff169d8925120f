import type { Clock } from "#lib/clock.ts";
import { type Logger, silentLogger } from "#lib/logger.ts";

/** Prints the log of a simulated fleet, with its virtual time. */
export function printingLog(clock: Clock, context: object = {}): Logger {
  const print = (message: string, fields: object = {}) =>
    console.log(`        [${(clock.monotonicMs() / 1_000).toFixed(1)}] ${message}`, { ...context, ...fields });
  const child = (fields: object) => printingLog(clock, { ...context, ...fields });
  return { ...silentLogger, info: print, warn: print, error: print, with: child };
}
