/** A board's report on its copies of volumes. As a Node annotation, it holds only facts that rarely change. */

import { z } from "zod";
import { positionSchema } from "#api/kinds/data-position.ts";
import type { Node } from "#api/kinds/node.ts";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { memoize } from "#lib/memoize.ts";
import { sitePromotionSchema } from "./copy-plan.ts";
import { copyReportsAnnotation } from "./volume-names.ts";

const reportedCopySchema = z.object({
  /** The copy plan's `epoch` at the last update of this copy. The epoch increases when the volume changes boards. */
  epoch: z.int(),
  /** Exact while the copy cannot change. Otherwise the first position that the copy had on its present branch. */
  position: positionSchema.optional().catch(undefined),
  isEmpty: z.boolean().optional(),
  isStale: z.boolean().optional(),
  /** The copy plan's `round`, set once a move's last data has arrived or the board refuses further updates. */
  round: z.int().optional(),
  /** The copy's time by the source's clock. Reported only while it cannot change: if stale, or before a promotion. */
  time: z.number().optional(),
  /** The copy's age by the monotonic clock, reported before a promotion. Absent after a restart without an update. */
  ageMs: z.number().optional(),
  /** Describes the copy's damaged files, until a pass has repaired them. */
  damage: z.string().optional(),
  /** Files that are damaged on the source, as the last comparison has shown. */
  sourceDamage: z.string().optional(),
  /** The verification requests that the board has completed. `repaired` describes the last one's repairs. */
  verified: z.array(z.string()).optional(),
  repaired: z.string().optional(),
});
export type ReportedCopy = z.infer<typeof reportedCopySchema>;

const sendFailureSchema = z.object({
  keeper: z.string(),
  message: z.string(),
  /** True if the receiving board or its link is the likely cause, so another board might work. */
  isKeepersFault: z.boolean(),
});
export type SendFailure = z.infer<typeof sendFailureSchema>;

const copyReportSchema = z.object({
  /** The board has files of a copy, complete or not. */
  isKept: z.boolean().optional(),
  copy: reportedCopySchema.optional(),
  /** The other volumes whose copies on this board are from the same moment. */
  sameMoment: z.array(z.string()).readonly().optional(),
  /** The copy's disk is missing, so a complete copy may still exist. `problem` names the disk. */
  isOutOfReach: z.boolean().optional(),
  /** The epoch of the copy plan in which this board turned its copy into the volume. */
  took: z.int().optional(),
  /** Set once the board has turned its copy into the volume as a standby, until the leader has decided on that. */
  promoted: sitePromotionSchema.optional(),
  /** The uid of the pod about which the plan asks this standby: it has not promoted its copy for that pod, and never will. */
  stoodDown: z.string().optional(),
  /** The last epoch (period on one board) whose old data this board has removed from the volume's directory. */
  cleared: z.int().optional(),
  /** The epochs for which the board has put old data aside, under another name. */
  aside: z.array(z.int()).optional(),
  /** True if the volume belongs to this board or may go back to it, but its directory is missing. */
  isMissing: z.boolean().optional(),
  /** True if the volume's own board has seen its directory since copies were switched off. */
  hasData: z.boolean().optional(),
  failures: z.array(sendFailureSchema).optional(),
  /** The error that keeps the board from sending, keeping or promoting the copy. */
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

/** The readable reports, by volume name. */
export function readCopyReports(node: Node): ReadonlyMap<string, CopyReport> {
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

/** Whether all copies were taken at the same moment. `reports` are those of one board, by volume name. */
export function areFromSameMoment(reports: ReadonlyMap<string, CopyReport | undefined>): boolean {
  const volumes = [...reports.keys()];
  return volumes.every((one) =>
    volumes.every((other) => one === other || reports.get(one)?.sameMoment?.includes(other)),
  );
}

export function serializeCopyReports(reports: ReadonlyMap<string, CopyReport>): string {
  return reports.size === 0 ? "" : copyReports.text([...reports].sort(([one], [other]) => (one < other ? -1 : 1)));
}
