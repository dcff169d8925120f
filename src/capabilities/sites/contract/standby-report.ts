/** A board's report on the orders in which it is one of the deciders. */
import { z } from "zod";
import { defineBoardReport } from "#api/meta/json-annotation.ts";

/** On a Node, written by its board: which board runs each pod that has a standby, and whether the standby is ready. */
export const standbyReportAnnotation = "bramble.io/standby-report";

const entrySchema = z.object({
  podUid: z.string(),
  /**
   * The epoch of the newest order that the board has stored. With a withdrawn order, and the order's holder in
   * `holder`, the board promises that it has not agreed to a takeover, and will not do so under an earlier epoch.
   */
  epoch: z.int(),
  /** The order's holder; or the standby, once this board has taken over, or has agreed to or learnt of the takeover. */
  holder: z.string(),
  /** From the standby: when it took over, in RFC 3339. */
  since: z.string().max(40).optional(),
  /** From the standby: why it could not take over now. Absent means that it is ready. */
  problem: z
    .object({
      /** One word, such as `ImageMissing` or `CopyMissing`. */
      reason: z.string().regex(/^[A-Za-z]{1,40}$/),
      /** The cause and its remedy. The leader cuts it after 300 characters. */
      message: z.string(),
    })
    .optional(),
});
export type StandbyReportEntry = z.infer<typeof entrySchema>;

export const standbyReport = defineBoardReport(standbyReportAnnotation, z.array(entrySchema));
