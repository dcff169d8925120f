/** What a board tells of its part in each volume's plan. It stands on the Node, so it has only what changes seldom. */
import { z } from "zod";
import { jsonOf } from "../../../lib/json-of.ts";
import { memoize } from "../../../lib/memoize.ts";
import type { Node } from "../../kinds/node.ts";
import { copyReportsAnnotation } from "../../volume-names.ts";

const keptCopySchema = z.object({
  /** Of the source that has sent it. */
  epoch: z.int(),
  isEmpty: z.boolean().optional(),
  isStale: z.boolean().optional(),
  /** The plan's round, once the last pass has arrived, or the board takes nothing more. */
  round: z.int().optional(),
  /** By the source's clock. Only while it stands still: of a stale copy, and while one is chosen. */
  time: z.number().optional(),
  /** While one is chosen, by the board's monotonic clock. Absent if the board has restarted since the last pass. */
  ageMs: z.number().optional(),
});
export type KeptCopy = z.infer<typeof keptCopySchema>;

const sendFailureSchema = z.object({
  keeper: z.string(),
  message: z.string(),
  /** Another keeper might do better. */
  isKeepersFault: z.boolean(),
});
export type SendFailure = z.infer<typeof sendFailureSchema>;

const copyReportSchema = z.object({
  /** The board has files of a copy, complete or not. */
  isKept: z.boolean().optional(),
  copy: keptCopySchema.optional(),
  /** The epoch for which its copy has become the volume. */
  took: z.int().optional(),
  /** Up to this epoch it has done what the plan asks of it as a former board. */
  cleared: z.int().optional(),
  /** Those of these epochs in which there was data to put aside. */
  aside: z.array(z.int()).optional(),
  /** The board is the source, and has no directory of the volume. */
  isMissing: z.boolean().optional(),
  failures: z.array(sendFailureSchema).optional(),
  /** Why the board cannot do its part. */
  problem: z.string().optional(),
});
export type CopyReport = Readonly<z.infer<typeof copyReportSchema>>;

const reportsSchema = z.array(z.tuple([z.string(), copyReportSchema]));

/** By the names of the volumes. A board of an earlier release has none. */
export const copyReportsOf = memoize(
  ({ metadata }: Node): ReadonlyMap<string, CopyReport> =>
    new Map(reportsSchema.safeParse(jsonOf(metadata.annotations?.[copyReportsAnnotation] ?? "[]")).data),
);

export function copyReportsText(reports: ReadonlyMap<string, CopyReport>): string {
  return reports.size === 0 ? "" : JSON.stringify([...reports].sort(([one], [other]) => (one < other ? -1 : 1)));
}
