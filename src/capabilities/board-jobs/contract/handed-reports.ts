/**
 * How a board hands its reports in. Its measurements carry a *mark*, which changes with every report. A voter that has
 * another mark opens the stream `boardJobRuns` with its own, and gets what has changed since. If that does not fit
 * into one answer, the answer has a mark of its own, so the voter asks for the rest after the next measurement.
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
  /** All jobs of the board. Without `report`, the last one stands. An unreadable one is null, and spoils no other. */
  jobs: z.array(z.object({ uid: z.string().max(64), report: changedReportSchema.nullish().catch(null) })),
});
export type HandedReports = z.infer<typeof handedReportsSchema>;
