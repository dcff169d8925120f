/** How a BoardJob stands on one board, for `bramble status` at a site that is cut off. It has no output of pods. */
import { z } from "zod";

const dateMs = z.int().min(0).max(8e15).optional();

export const boardJobSummarySchema = z.object({
  namespace: z.string(),
  name: z.string(),
  /** The time and the outcome of the last run, such as `Succeeded` or `Missed 3`. */
  lastMs: dateMs,
  result: z.string().optional(),
  nextMs: dateMs,
  notes: z.array(z.string()),
});
export type BoardJobSummary = z.infer<typeof boardJobSummarySchema>;
