/** The charts that a voter keeps, and their route in its API. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { chartsRoutePlugin } from "#capabilities/history/leader/charts/charts-route.ts";
import { FleetCharts, type FleetChartsOptions } from "#capabilities/history/leader/charts/fleet-charts.ts";
import { DiskChartsFile } from "#capabilities/history/linux/charts-file.ts";
import type { Board } from "#platform/board/board.ts";

export type ChartsReader = FleetCharts["read"];

/** Must be called before the informers start. */
export function openCharts(
  { directory, environment }: Board,
  links: Pick<FleetChartsOptions, "informers" | "voters" | "otherVoterCount">,
  signal: AbortSignal,
): FleetCharts {
  const log = environment.log.with({ room: "history" });
  return new FleetCharts({ ...environment, ...links, log, file: new DiskChartsFile(directory.path) }, signal);
}

export function chartsPlugin(read: ChartsReader): ApiPlugin {
  return chartsRoutePlugin(read);
}
