/** What a board tells the leader about upgrades, keys and reboots: an annotation of its Node. */
import { z } from "zod";
import { memoize } from "../../../lib/memoize.ts";
import type { Node } from "../../kinds/node.ts";
import { jsonAnnotation } from "../rollout/json-annotation.ts";

export const upgradeAnnotation = "bramble.io/upgrade";

const answerSchema = z.object({
  /** The id of the order. */
  order: z.string(),
  state: z.enum([
    /** The board can never replace this target. */
    "unfit",
    /** It does not accept this release, or not now. */
    "refused",
    "checked",
    "fetching",
    "fetched",
    "staging",
    "staged",
    /** It is about to restart, or has not confirmed what it runs. */
    "trying",
    /** It runs what the order asks for. */
    "done",
    "failed",
    "returned",
  ]),
  message: z.string().optional(),
  running: z.string().optional(),
  file: z.string().optional(),
});
export type UpgradeAnswer = z.infer<typeof answerSchema>;

const reportSchema = z.object({
  /** Of the list of keys that the board keeps. */
  serial: z.int().optional(),
  /** Of a board image with two slots. */
  compatible: z.string().optional(),
  answers: z.array(answerSchema).optional(),
  /** About one boot, so that it says nothing after the next reboot. */
  reboot: z.object({ bootID: z.string(), isRequired: z.boolean(), obstacle: z.string().optional() }).optional(),
});
export type UpgradeReport = z.infer<typeof reportSchema>;

export const upgradeReportOf = memoize(
  (node: Node): UpgradeReport => jsonAnnotation(node, upgradeAnnotation, reportSchema) ?? {},
);

/** Of the program that the board runs. */
export function programVersionOf({ status }: Node): string {
  return status.nodeInfo.kubeletVersion.replace(/^.*?\+bramble\./, "");
}

/** Why the board takes no orders; undefined if it does. All builds without numbered releases call themselves 0.1.0. */
export function whyTakesNoOrders(node: Node): string | undefined {
  if (programVersionOf(node) !== "0.1.0") return undefined;
  return "it runs 0.1.0, which can neither upgrade nor reboot itself: install a later release on it by hand, once";
}
