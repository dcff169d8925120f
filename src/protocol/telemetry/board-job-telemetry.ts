/** The public topic of a BoardJob. */
import { z } from "zod";

const runSchema = z.object({
  outcome: z.string().meta({ description: "Running, Succeeded, Failed, TimedOut, Interrupted or Missed." }),
  time: z.iso.datetime().optional(),
  durationSeconds: z.number().optional(),
  exitCode: z.int().optional(),
  missed: z.int().optional(),
  message: z.string().optional(),
});

const boardSchema = z.object({
  node: z.string(),
  state: z.string().meta({ description: "Such as Ready, Succeeded, Failed or Missed." }),
  message: z.string().optional(),
  isOnline: z.boolean(),
  isDateUnsure: z.boolean().optional(),
  nextRun: z.iso.datetime().optional(),
  runs: z.array(runSchema).optional().meta({ description: "The last ones, newest first. Absent if unknown." }),
});

export const boardJobTelemetrySchema = z.object({
  phase: z.string().optional(),
  message: z.string().optional(),
  schedule: z.string().optional(),
  states: z
    .array(z.object({ state: z.string(), count: z.int() }))
    .meta({ description: "The numbers of all selected boards." }),
  boards: z.array(boardSchema).meta({ description: "At most 300 boards and 300 runs. Failures come first." }),
});
export type BoardJobTelemetry = z.infer<typeof boardJobTelemetrySchema>;
