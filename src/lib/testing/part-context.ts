import type { Clock } from "../clock.ts";
import { type Logger, silentLogger } from "../logger.ts";
import { HealthTable } from "../parts/health-table.ts";

/** What a part under test runs in, with a health table of its own. */
export function partContext(clock: Clock, log: Logger = silentLogger) {
  return { clock, log, health: new HealthTable(clock) };
}
