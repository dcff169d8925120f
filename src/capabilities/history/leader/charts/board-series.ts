/** A board's series: its values from a measurement, and the topic `history` from it. */

import type { NodeHistory, NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import { type ChartRange, chartRanges } from "../../contract/charts.ts";
import { type Series, stepAt } from "./series.ts";

/** Returns the values in the order of `boardMeasures`. */
export function boardValues({
  cpuShare,
  memory,
  temperatureCelsius,
  load1,
  disk,
}: NodeMetrics): (number | undefined)[] {
  const percent = ({ usedBytes, totalBytes }: NodeMetrics["disk"]) =>
    totalBytes === 0 ? 0 : (100 * usedBytes) / totalBytes;
  return [
    cpuShare === undefined ? undefined : 100 * cpuShare,
    percent(memory),
    temperatureCelsius,
    load1,
    percent(disk),
  ];
}

/** The means of each minute of the last hour, and before that those of the day's steps. */
export function historyTopic(series: Series, nowMs: number): NodeHistory {
  const minutes = listSamples(series, "hour", nowMs);
  const firstSeconds = minutes[0]?.[0] ?? Number.POSITIVE_INFINITY;
  const isEarlier = ([seconds]: NodeHistory["samples"][number]) =>
    seconds + chartRanges.day.stepSeconds <= firstSeconds;
  return { samples: [...listSamples(series, "day", nowMs).filter(isEarlier), ...minutes] };
}

function listSamples(series: Series, range: ChartRange, nowMs: number): NodeHistory["samples"] {
  const { steps, stepSeconds } = chartRanges[range];
  const [cpu = [], , memory = [], , celsius = []] = series.read(range, nowMs);
  const first = stepAt(range, nowMs) - steps + 1;
  const whole = (value: number | null = null) => (value === null ? null : Math.round(value));
  return memory.flatMap((used, index): NodeHistory["samples"] =>
    used === null ? [] : [[(first + index) * stepSeconds, whole(cpu[index]), Math.round(used), whole(celsius[index])]],
  );
}
