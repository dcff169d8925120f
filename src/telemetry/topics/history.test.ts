import { expect, it } from "vitest";
import type { NodeMetrics } from "../../protocol/telemetry/node-telemetry.ts";
import { withMeasurement } from "./history.ts";

const metrics: NodeMetrics = {
  measured: "2026-01-01T00:00:00.000Z",
  uptimeSeconds: 1,
  cpuShare: 0.256,
  load1: 0,
  memory: { usedBytes: 1, totalBytes: 4 },
  disk: { usedBytes: 1, totalBytes: 4 },
  link: { receivedBytes: 0, sentBytes: 0 },
  pods: 0,
};

it("keeps a measurement a minute for an hour, and averages for a day", () => {
  let history = withMeasurement(undefined, metrics, 0);
  expect(history.samples).toEqual([[0, 26, 25, null]]);
  const hours = 30;
  for (let seconds = 30; seconds <= hours * 3_600; seconds += 30) {
    history = withMeasurement(history, { ...metrics, cpuShare: seconds % 180 === 0 ? 0.9 : 0 }, seconds * 1000);
  }
  const ages = history.samples.map(([seconds]) => (hours * 3_600 - seconds) / 60);
  expect(ages.filter((minutes) => minutes <= 60)).toHaveLength(61);
  expect(ages.filter((minutes) => minutes > 60)).toHaveLength(23 * 4);
  expect(history.samples.at(0)).toEqual([6 * 3_600 + 7 * 60, 30, 25, null]);
});

it("goes on after the clock was set back", () => {
  const history = withMeasurement(withMeasurement(undefined, metrics, 3_600_000), metrics, 60_000);
  expect(history.samples).toEqual([[60, 26, 25, null]]);
});
