/** A board's report on its part in each volume's plan. It is an annotation of the Node, so it holds only slow-changing facts. */

import { z } from "zod";
import type { Node } from "../../../api/kinds/node.ts";
import { defineBoardReport } from "../../../api/meta/json-annotation.ts";
import { memoize } from "../../../lib/memoize.ts";
import { copyReportsAnnotation } from "./volume-names.ts";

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
  /** What is wrong with its files, until a pass has repaired them. */
  damage: z.string().optional(),
  /** Files that are damaged on the source, as the last comparison has shown. */
  sourceDamage: z.string().optional(),
  /** The requests for a verification that it has served (`copy-verification.ts`), and what the last one has repaired. */
  verified: z.array(z.string()).optional(),
  repaired: z.string().optional(),
});
export type KeptCopy = z.infer<typeof keptCopySchema>;

const sendFailureSchema = z.object({
  keeper: z.string(),
  message: z.string(),
  /** Another keeper might do better. */
  isKeepersFault: z.boolean(),
});
export type SendFailure = z.infer<typeof sendFailureSchema>;

/** Says that a board sets the fields which 0.7.0 has added. */
export const copyReportFormat = 2;

const copyReportSchema = z.object({
  /** Absent from a board of 0.6.0. */
  format: z.int().optional(),
  /** The board has files of a copy, complete or not. */
  isKept: z.boolean().optional(),
  copy: keptCopySchema.optional(),
  /** The other volumes whose copies on this board show the same moment. */
  sameMoment: z.array(z.string()).readonly().optional(),
  /** The disk with these files is missing, so they may be a complete copy. `problem` names the disk. */
  isOutOfReach: z.boolean().optional(),
  /** The epoch for which its copy has become the volume. */
  took: z.int().optional(),
  /** Up to this epoch it has done what the plan asks of it as a former board. */
  cleared: z.int().optional(),
  /** Those of these epochs in which there was data to put aside. */
  aside: z.array(z.int()).optional(),
  /** The board is the source, and has no directory of the volume. */
  isMissing: z.boolean().optional(),
  /** The board is the source, and has seen the directory since the plan asks for no copies. */
  hasData: z.boolean().optional(),
  failures: z.array(sendFailureSchema).optional(),
  /** Why the board cannot do its part. */
  problem: z.string().optional(),
});
export type CopyReport = Readonly<z.infer<typeof copyReportSchema>>;

const entrySchema = z.tuple([z.string()], z.unknown());

const copyReports = defineBoardReport(copyReportsAnnotation, z.array(z.unknown()));

const readReports = memoize((node: Node) => {
  const { state, value: entries = [] } = copyReports.read(node);
  const named = entries.map((entry) => entrySchema.safeParse(entry).data).filter((entry) => entry !== undefined);
  const reports = new Map<string, CopyReport>();
  const unreadable = new Set<string>();
  for (const [volume, value] of named) {
    const report = copyReportSchema.safeParse(value).data;
    if (report === undefined) unreadable.add(volume);
    else reports.set(volume, report);
  }
  return { reports, unreadable, hasNameless: state === "unreadable" || entries.length !== named.length };
});

/** Those that can be read, by the names of the volumes. A board of an earlier release has none. */
export function copyReportsOf(node: Node): ReadonlyMap<string, CopyReport> {
  return readReports(node).reports;
}

/** The board has, or may have, a report of the volume that is damaged or from a later release. */
export function hasUnreadableReport(node: Node, volume: string): boolean {
  const { reports, unreadable, hasNameless } = readReports(node);
  return unreadable.has(volume) || (hasNameless && !reports.has(volume));
}

export function unreadableReportText(board: string): string {
  return `the annotation ${copyReportsAnnotation} of the Node ${board} is damaged or from a later release, so the volume and its copies stay as they are. Upgrade all boards to the same release, or run systemctl restart bramble on ${board}`;
}

/** `reports`: one keeper's, by the names of the volumes. */
export function showOneMoment(reports: ReadonlyMap<string, CopyReport | undefined>): boolean {
  const volumes = [...reports.keys()];
  return volumes.every((one) =>
    volumes.every((other) => one === other || reports.get(one)?.sameMoment?.includes(other)),
  );
}

export function copyReportsText(reports: ReadonlyMap<string, CopyReport>): string {
  return reports.size === 0 ? "" : copyReports.text([...reports].sort(([one], [other]) => (one < other ? -1 : 1)));
}
