import type { Clock } from "../clock.ts";
import { type Logger, silentLogger } from "../logger.ts";
import { HealthTable } from "../parts/health-table.ts";

/** A context for a part under test, with its own health table. */
export function partContext(clock: Clock, log: Logger = silentLogger) {
  return { clock, log, health: new HealthTable(clock) };
}
