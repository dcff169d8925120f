/** The list of boards, and its filters, as the dashboard and `bramble boards list` share them. Pure. */
import { z } from "zod";
import { isSystemLabel, siteLabel } from "#api/board-labels.ts";
import { hardwareFaults } from "#lib/parts/hardware-faults.ts";
import { boardVersionSchema } from "./board-versions.ts";
import { nodeMetricsSchema, nodeStatusSchema } from "./node-telemetry.ts";

/** GET: the same callers as for the overview. */
export const boardListPath = "/bramble/v1/overview/boards";

export const listedBoardSchema = z.object({
  node: z.string(),
  status: nodeStatusSchema.optional(),
  /** For an offline board, its last measurements. */
  metrics: nodeMetricsSchema.optional(),
  versions: z.array(boardVersionSchema).readonly(),
  /** When the voter last heard from the board, in milliseconds since 1970. */
  seenMs: z.number().optional(),
});
export type ListedBoard = z.infer<typeof listedBoardSchema>;

export const boardMarks = ["behind", "pinned", "offline", "hot", "full", "troubled"] as const;
export type BoardMark = (typeof boardMarks)[number];

/** Lists the filters that find a board. */
export function listMarks({ status, metrics, versions }: ListedBoard): readonly BoardMark[] {
  const reported = status?.health?.map(({ reason }) => reason) ?? [];
  const measured = hardwareFaults(metrics ?? {}, () => false).map(({ reason }) => reason);
  const faults = [...reported, ...measured];
  const holds: Readonly<Record<BoardMark, boolean>> = {
    behind: versions.some(({ isBehind }) => isBehind),
    pinned: versions.some(({ pinnedSince }) => pinnedSince !== undefined),
    offline: status?.state === "offline",
    hot: faults.includes("Hot"),
    full: faults.includes("DiskNearlyFull"),
    troubled: status?.ready === false || faults.length > 0 || versions.some(({ isFailing }) => isFailing),
  };
  return boardMarks.filter((mark) => holds[mark]);
}

export function findSite({ status }: ListedBoard): string | undefined {
  return status?.site;
}

/** The labels that users have set, as `name=value`. The site has a column of its own. */
export function listOwnLabels({ status }: ListedBoard): readonly string[] {
  return Object.entries(status?.labels ?? {})
    .filter(([key]) => !isSystemLabel(key) && key !== siteLabel)
    .map(([key, value]) => (value === "" ? key : `${key}=${value}`))
    .sort();
}

/** The time of an offline board's departure, or else that of its last measurements. */
export function findSeenMs(status: ListedBoard["status"], measuredMs: number | undefined): number | undefined {
  return status?.state === "offline" && status.since !== undefined ? Date.parse(status.since) : measuredMs;
}
