/** What a page asks a voter for at `logRunsPath` to get merged logs on one connection, and the lines of JSON that it gets. */
import { z } from "zod";

export const mergedTailLinesMax = 10_000;

export const mergedLogQuerySchema = z.object({
  /** As in `deployments/web,cronjobs/report`. This parameter selects merging. */
  workloads: z.string().regex(/^[a-z]+\/[\w.-]+(,[a-z]+\/[\w.-]+)*$/),
  board: z.string().max(253).optional(),
  follow: z.stringbool().default(false),
  /** For each container. */
  tailLines: z.coerce.number().int().positive().max(mergedTailLinesMax),
  search: z.string().max(1_000).optional(),
  /** The right to read one pod's log would pass for a request that names it, so none may. */
  pod: z.undefined().optional(),
});
export type MergedLogQuery = z.infer<typeof mergedLogQuerySchema>;

const lineSchema = z.object({ board: z.string(), container: z.string(), time: z.string(), text: z.string() });
export type MergedLine = z.infer<typeof lineSchema>;

export const mergedLogMessageSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("lines"), lines: z.array(lineSchema) }),
  /** Without `message`, the board's trouble has ended. */
  z.object({ type: z.literal("trouble"), board: z.string(), message: z.string().optional() }),
]);
export type MergedLogMessage = z.infer<typeof mergedLogMessageSchema>;
