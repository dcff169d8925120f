import type { Clock } from "#lib/clock.ts";
import { type Logger, silentLogger } from "#lib/logger.ts";
import { HealthTable } from "#lib/parts/health-table.ts";

/** A context for a part under test, with its own health table. */
export function partContext(clock: Clock, log: Logger = silentLogger) {
  return { clock, log, health: new HealthTable(clock) };
}
