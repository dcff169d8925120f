/** One run of a BoardJob on one board, and a board's report about a job. */
import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";

/**
 * - `TimedOut`: it was stopped after `activeDeadlineSeconds`.
 * - `Interrupted`: the board lost its power or shut down meanwhile, or its data was restored or deleted. It is not started again.
 * - `Missed`: it was never started. One entry stands for all that were missed in a row.
 */
const outcomes = ["Running", "Succeeded", "Failed", "TimedOut", "Interrupted", "Missed"] as const;
export type Outcome = (typeof outcomes)[number];

export const reportedRunsMax = lifetimes.boardJobRuns.countMax + 2;
export const messageLengthMax = 300;
const message = z.string().max(messageLengthMax).optional();
const count = z.int().nonnegative();
/** Milliseconds since 1970, by the board's clock. */
const dateMs = z.int().min(0).max(8e15);

export const runSchema = z.object({
  /** Counts the board's entries for this job. It gives their order, whatever the clock has done. */
  number: count,
  /** The version of the template. */
  version: z.string().max(64),
  outcome: z.enum(outcomes),
  /** The scheduled time; for missed runs, the last one. Without a schedule, when the version was ordered. */
  scheduledMs: dateMs.optional(),
  startedMs: dateMs.optional(),
  durationMs: count.optional(),
  exitCode: z.int().optional(),
  /** How many runs were missed. Counting ends at 1,000. */
  missed: count.optional(),
  /** Whether the times are the board's estimate. */
  isDateUnsure: z.boolean().optional(),
  /** The cause of an outcome other than success. It has no output of the pod. */
  message,
  /** The end of the containers' output. Absent if it was not asked for, could not be read, or has made room. */
  log: z.string().max(lifetimes.boardJobRuns.logBytes).optional(),
});
export type Run = z.infer<typeof runSchema>;

export const jobReportSchema = z.object({
  /** The revision of the order that the board follows. */
  revision: count,
  /** What the board lacks for a run, such as an image or the date. */
  obstacle: message,
  /** The zone in which the board reads the schedule. */
  timeZone: z.string().max(100).optional(),
  nextMs: dateMs.optional(),
  isDateUnsure: z.boolean().optional(),
  /** The address of the present run's pod. */
  address: z.ipv4().optional(),
  /** All runs since the board first had the job, also those that have left `runs`. */
  totals: z.object({ succeeded: count, failed: count, missed: count }),
  /** The newest runs, and the newest one that did not succeed. The oldest comes first. */
  runs: z.array(runSchema).max(reportedRunsMax),
});
export type JobReport = z.infer<typeof jobReportSchema>;
