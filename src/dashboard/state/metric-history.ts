/** A board's latest measurements, for the small chart of its CPU in the list of boards. */
import type { NodeHistory, NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";

export interface MetricSample {
  /** The time of arrival, in milliseconds of the browser's clock. */
  readonly atMs: number;
  /** The CPU usage, from 0 to 1. */
  readonly cpuShare?: number;
}

export const samplesMax = 24;

export function withSample(
  history: readonly MetricSample[],
  { cpuShare }: NodeMetrics,
  atMs: number,
): readonly MetricSample[] {
  return [...history, { atMs, ...(cpuShare !== undefined && { cpuShare }) }].slice(-samplesMax);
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
    .map(([seconds, cpu]) => ({
      atMs: seconds * 1000,
      ...(cpu !== null && { cpuShare: cpu / 100 }),
    }));
  return earlier.length === 0 ? history : [...earlier, ...history].slice(-samplesMax);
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
