/**
 * How a board hands its reports in. Its measurements carry a *mark*, which changes with every report. A voter that has
 * another mark opens the stream `boardJobRuns` with its own, and gets what has changed since.
 */
import { z } from "zod";
import { jobReportSchema, runSchema } from "./run.ts";

const changedReportSchema = jobReportSchema.extend({
  /** A number stands for the run of that number, which has not changed. */
  runs: z.array(z.union([z.int(), runSchema])).max(100),
});
export type ChangedReport = z.infer<typeof changedReportSchema>;

export const handedReportsSchema = z.object({
  mark: z.string().max(64),
  /** All jobs of the board. One without `report` has not changed. */
  jobs: z.array(z.object({ uid: z.string().max(64), report: changedReportSchema.optional() })),
});
export type HandedReports = z.infer<typeof handedReportsSchema>;
