/** The request for the charts of a board or an application, and its answer. */
import { z } from "zod";
import type { ApplicationRef } from "#api/rules/applications/application-ref.ts";

export const chartRangeNames = ["hour", "day", "month"] as const;
export type ChartRange = (typeof chartRangeNames)[number];

/** A step is a multiple of the step before it, and shorter than that whole range. */
export const chartRanges: Readonly<Record<ChartRange, { readonly stepSeconds: number; readonly steps: number }>> = {
  hour: { stepSeconds: 60, steps: 60 },
  day: { stepSeconds: 15 * 60, steps: 96 },
  month: { stepSeconds: 4 * 60 * 60, steps: 180 },
};

/** Saved charts have their columns in the order of these two lists. */
export const boardMeasures = ["cpuPercent", "memoryPercent", "celsius", "load", "diskPercent"] as const;
export const applicationMeasures = ["cpuCores", "memoryMebibytes"] as const;
export type Measure = (typeof boardMeasures)[number] | (typeof applicationMeasures)[number];

export type ChartSubject = { readonly board: string } | ApplicationRef;

/** One value for each step of the range, oldest first; null for a step without a sample. */
const valuesSchema = z.array(z.number().nullable());

export const chartsSchema = z.object({
  /** The start of the first step, in seconds since 1970 by the voter's clock. The last step is the present one. */
  startSeconds: z.number(),
  stepSeconds: z.number().positive(),
  /** By `Measure`. A measure without any sample in the range is left out. */
  lines: z.record(z.string(), z.object({ mean: valuesSchema, peak: valuesSchema })),
  savesHourly: z.boolean(),
  /** Why samples are missing or cannot be saved, in sentences. */
  notes: z.array(z.string()),
});
export type Charts = z.infer<typeof chartsSchema>;

/** Throws `ApiError`. */
export type ReadCharts = (subject: ChartSubject, range: ChartRange) => Promise<Charts>;

export const chartsPath = "/bramble/v1/charts";

const range = z.enum(chartRangeNames);
const name = z.string().min(1).max(253);
export const chartsQuerySchema = z.union([
  z.object({ range, board: name }),
  z.object({ range, namespace: name, type: name, name }),
]);
