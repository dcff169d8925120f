/** A voter's answers for charts: waves with a few peaks, a gap, and one sample inside the gap. */

import {
  applicationMeasures,
  boardMeasures,
  type ChartRange,
  type ChartSubject,
  type Charts,
  chartRanges,
  type Measure,
} from "#capabilities/history/contract/charts.ts";
import type { HistoryPage } from "#capabilities/history/contract/read-history.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";

const levels: Readonly<Record<Measure, number>> = {
  cpuPercent: 18,
  memoryPercent: 52,
  celsius: 51,
  load: 0.6,
  diskPercent: 34,
  cpuCores: 0.12,
  memoryMebibytes: 140,
};

export function sampleCharts(subject: ChartSubject, range: ChartRange): Charts {
  const { steps, stepSeconds } = chartRanges[range];
  const line = (measure: Measure) => {
    const mean = Array.from({ length: steps }, (_, step) => {
      const isGap = step > 0.3 * steps && step < 0.45 * steps && step !== Math.round(0.38 * steps);
      return isGap ? null : levels[measure] * (1 + 0.1 * Math.sin(step / measure.length));
    });
    return { mean, peak: mean.map((value, step) => value && value * (step % 27 === 0 ? 1.5 : 1.06)) };
  };
  const measures = "board" in subject ? boardMeasures : applicationMeasures;
  return {
    startSeconds: (Math.floor(Date.now() / 1_000 / stepSeconds) - steps + 1) * stepSeconds,
    stepSeconds,
    lines: Object.fromEntries(measures.map((measure) => [measure, line(measure)])),
    savesHourly: false,
    notes: [],
  };
}

/** The answer for the history, with entries to mark in the last day. */
export function sampleMarks(): HistoryPage {
  const entry = (hoursAgo: number, fields: Pick<HistoryEntry, "type" | "severity" | "title" | "durationSeconds">) => ({
    ...fields,
    id: `entry.${hoursAgo}`,
    count: 1,
    startsAt: new Date(Date.now() - hoursAgo * 3_600_000).toISOString(),
  });
  const entries = [
    entry(16.7, { type: "absence", severity: "critical", title: "pi-1 was away", durationSeconds: 12_600 }),
    entry(13.2, { type: "boot", severity: "warning", title: "pi-1 started after it had lost power" }),
    entry(4.1, { type: "change", severity: "info", title: "<b>admin</b> changed the labels of pi-1" }),
    entry(4, { type: "update", severity: "info", title: "thermometer was updated to 1.4" }),
  ];
  return { entries, now: new Date().toISOString(), omitted: 0, damaged: 0 };
}
