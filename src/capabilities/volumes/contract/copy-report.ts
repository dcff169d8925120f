/** A board's report on its copies of volumes. As a Node annotation, it holds only facts that rarely change. */

import { z } from "zod";
import type { Node } from "../../../api/kinds/node.ts";
import { defineBoardReport } from "../../../api/meta/json-annotation.ts";
import { memoize } from "../../../lib/memoize.ts";
import { copyReportsAnnotation } from "./volume-names.ts";

const keptCopySchema = z.object({
  /** The epoch of the source that sent the copy. */
  epoch: z.int(),
  isEmpty: z.boolean().optional(),
  isStale: z.boolean().optional(),
  /** The plan's round, once the last pass has arrived or the board refuses further passes. */
  round: z.int().optional(),
  /** The copy's time by the source's clock. Reported only while it is fixed: if stale, or in the stage `choosing`. */
  time: z.number().optional(),
  /** The copy's monotonic age, in the stage `choosing`. Absent if the board has restarted since the last pass. */
  ageMs: z.number().optional(),
  /** Describes the copy's damaged files, until a pass has repaired them. */
  damage: z.string().optional(),
  /** Files that are damaged on the source, as the last comparison has shown. */
  sourceDamage: z.string().optional(),
  /** The verification requests that the keeper has served (`copy-verification.ts`), and the repairs of the last one. */
  verified: z.array(z.string()).optional(),
  repaired: z.string().optional(),
});
export type KeptCopy = z.infer<typeof keptCopySchema>;

const sendFailureSchema = z.object({
  keeper: z.string(),
  message: z.string(),
  /** The failure might not occur with another keeper. */
  isKeepersFault: z.boolean(),
});
export type SendFailure = z.infer<typeof sendFailureSchema>;

/** Marks the reports that have the fields added in 0.7.0. */
export const copyReportFormat = 2;

const copyReportSchema = z.object({
  /** The version of the report's format. Boards of 0.6.0 omit it. */
  format: z.int().optional(),
  /** The board has files of a copy, complete or not. */
  isKept: z.boolean().optional(),
  copy: keptCopySchema.optional(),
  /** The other volumes whose copies on this board are from the same moment. */
  sameMoment: z.array(z.string()).readonly().optional(),
  /** The copy's disk is missing, so a complete copy may still exist. `problem` names the disk. */
  isOutOfReach: z.boolean().optional(),
  /** The epoch in which the board's copy has become the volume. */
  took: z.int().optional(),
  /** The last epoch for which the board, as a former board, has cleared the volume's directory. */
  cleared: z.int().optional(),
  /** The cleared epochs in which the board had data to put aside. */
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

/** The readable reports, by volume name. A board of an earlier release has none. */
export function copyReportsOf(node: Node): ReadonlyMap<string, CopyReport> {
  return readReports(node).reports;
}

/** Whether the board's report on the volume is, or may be, damaged or from a later release. */
export function hasUnreadableReport(node: Node, volume: string): boolean {
  const { reports, unreadable, hasNameless } = readReports(node);
  return unreadable.has(volume) || (hasNameless && !reports.has(volume));
}

export function unreadableReportText(board: string): string {
  return `the annotation ${copyReportsAnnotation} of the Node ${board} is damaged or from a later release, so the volume and its copies stay as they are. Upgrade all boards to the same release, or run systemctl restart bramble on ${board}`;
}

/** Whether all copies show the same moment. `reports` are those of one keeper, by volume name. */
export function areFromSameMoment(reports: ReadonlyMap<string, CopyReport | undefined>): boolean {
  const volumes = [...reports.keys()];
  return volumes.every((one) =>
    volumes.every((other) => one === other || reports.get(one)?.sameMoment?.includes(other)),
  );
}

export function serializeCopyReports(reports: ReadonlyMap<string, CopyReport>): string {
  return reports.size === 0 ? "" : copyReports.text([...reports].sort(([one], [other]) => (one < other ? -1 : 1)));
}
