/**
 * A node's measurements of the last day and since the page was opened. Older ones are thinned out to limit their
 * number.
 */
import type { NodeHistory, NodeMetrics } from "../../protocol/telemetry/node-telemetry.ts";

export interface MetricSample {
  /** The time of arrival, in milliseconds of the browser's clock. */
  readonly atMs: number;
  /** The CPU usage, from 0 to 1. */
  readonly cpuShare?: number;
  /** The memory usage, from 0 to 1. */
  readonly memoryShare: number;
  readonly temperatureCelsius?: number;
}

const samplesMax = 360;
const recentMax = 120;
const dayMs = 24 * 60 * 60_000;

export function withSample(
  history: readonly MetricSample[],
  metrics: NodeMetrics,
  atMs: number,
): readonly MetricSample[] {
  const { cpuShare, temperatureCelsius, memory } = metrics;
  const sample: MetricSample = {
    atMs,
    memoryShare: usedFraction(memory),
    ...(cpuShare !== undefined && { cpuShare }),
    ...(temperatureCelsius !== undefined && { temperatureCelsius }),
  };
  const kept = history.length < samplesMax ? history : downsample(history);
  return [...kept, sample];
}

/**
 * Adds measurements that a voter has from before this page was opened. The voter's clock may be slightly ahead of the
 * browser's.
 */
export function prependEarlierSamples(
  history: readonly MetricSample[],
  { samples }: NodeHistory,
  nowMs: number,
): readonly MetricSample[] {
  const firstMs = history[0]?.atMs ?? nowMs;
  const earlier = samples
    .filter(([seconds]) => seconds * 1000 < firstMs)
    .map(([seconds, cpu, memory, temperature]) => ({
      atMs: seconds * 1000,
      memoryShare: memory / 100,
      ...(cpu !== null && { cpuShare: cpu / 100 }),
      ...(temperature !== null && { temperatureCelsius: temperature }),
    }));
  return earlier.length === 0 ? history : [...earlier, ...history].slice(-samplesMax);
}

/** Keeps the latest samples, and evenly spaced ones of the day before them. */
function downsample(history: readonly MetricSample[]): readonly MetricSample[] {
  const lastMs = history.at(-1)?.atMs ?? 0;
  const stepMs = Math.min(lastMs - (history[0]?.atMs ?? 0), dayMs) / (samplesMax / 2);
  let keptMs = Number.NEGATIVE_INFINITY;
  return history.filter(({ atMs }, index) => {
    const isKept = lastMs - atMs <= dayMs && (index >= history.length - recentMax || atMs - keptMs >= stepMs);
    if (isKept) keptMs = atMs;
    return isKept;
  });
}

/** Returns the used fraction, or 0 if the total is unknown. */
export function usedFraction({
  usedBytes,
  totalBytes,
}: {
  readonly usedBytes: number;
  readonly totalBytes: number;
}): number {
  return totalBytes > 0 ? Math.min(usedBytes / totalBytes, 1) : 0;
}
