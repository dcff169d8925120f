/** A board's report on upgrades, keys and reboots: an annotation of its Node. */

import { z } from "zod";
import type { Node } from "#api/kinds/node.ts";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { memoize } from "#lib/memoize.ts";

/** The Node annotation in which a board reports on upgrades, trusted keys and reboots, as JSON. */
export const upgradeAnnotation = "bramble.io/upgrade";

const answerSchema = z.object({
  /** The id of the order. */
  order: z.string(),
  state: z.enum([
    /** The board can never install this release for this target (program or system). */
    "unfit",
    /** The board does not accept this release, or not yet. */
    "refused",
    "checked",
    "fetching",
    "fetched",
    "staging",
    "staged",
    /** The board is about to restart, or has not confirmed its running version. */
    "trying",
    /** The board runs the ordered version. */
    "done",
    "failed",
    "returned",
  ]),
  message: z.string().optional(),
  running: z.string().optional(),
  file: z.string().optional(),
  /** Names the container that says "not now". The board does not restart on this order. */
  busy: z.string().optional(),
  /** Identifies the board's process while the order is watched, so that the leader notices even a quick restart. */
  run: z.string().optional(),
});
export type UpgradeAnswer = z.infer<typeof answerSchema>;

const reportSchema = z.object({
  /** The keys that the board trusts. */
  keys: z.array(z.string()).optional(),
  /** RAUC's `compatible` string, for a board image with two slots. */
  compatible: z.string().optional(),
  answers: z.array(answerSchema).optional(),
  /** The report on reboots. It names one boot ID, so the next reboot makes it invalid. */
  reboot: z
    .object({
      bootID: z.string(),
      isRequired: z.boolean(),
      obstacle: z.string().optional(),
      busy: z.string().optional(),
    })
    .optional(),
});
export type UpgradeReport = z.infer<typeof reportSchema>;

export const upgradeReport = defineBoardReport(upgradeAnnotation, reportSchema);

/** Returns the Node's upgrade report; an empty one if it is absent or unreadable. */
export const upgradeReportOf = memoize((node: Node): UpgradeReport => upgradeReport.read(node).value ?? {});

/** Whether the board may have restarted with a new version. It may restart before its state `trying` is saved. */
export function mayBeOnTrial(node: Node): boolean {
  return upgradeReportOf(node).answers?.some(({ state }) => state === "staged" || state === "trying") ?? false;
}
