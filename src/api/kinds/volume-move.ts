/** The order to move a PersistentVolume to another board, and its progress. Both are Bramble's additions to the kind. */
import { z } from "zod";
import { define, definitionPrefix, requiredText, text } from "../meta/schema.ts";

const prefix = definitionPrefix.bramble;

export const moveOrderSchema = define(
  `${prefix}.MoveOrder`,
  "Asks the leader to move the volume, and those of its application on the same board. Removing the order calls the move off.",
  {
    id: requiredText,
    to: requiredText,
    force: z.boolean().default(false),
    archive: z.enum(["Never", "IfNeeded", "Always"]).default("Never"),
    paused: z.boolean().default(false),
    only: z.boolean().optional(),
    drain: text,
    by: text,
  },
  {
    id: "Any text that tells this order from the one before. The status repeats it.",
    to: "The board that gets the volume.",
    force: "Also stops pods that no controller starts again, and pods of offline boards.",
    archive: "With Always, the data passes through a voter, and the pods stop for the whole copy.",
    paused: "Stops no pod. The move of a drain waits after the copy; another fails if the claims have pods.",
    only: "Takes along only the volumes that the same pods use.",
    drain: "The board whose drain has given this order.",
    by: "The user who has given this order.",
  },
);
export type MoveOrder = z.infer<typeof moveOrderSchema>;

export const stoppedPodSchema = define(`${prefix}.StoppedPod`, "A pod that stops for a move or an operation.", {
  name: z.string(),
  uid: z.string(),
  stopped: z.boolean(),
});

export const moveStatusSchema = define(
  `${prefix}.MoveStatus`,
  "How far the last move has come.",
  {
    id: z.string(),
    from: z.string(),
    to: z.string(),
    phase: z.enum([
      "Preparing",
      "Requesting",
      "Copying",
      "Copied",
      "Stopping",
      "Sending",
      "Cancelling",
      "Moved",
      "Failed",
    ]),
    message: z.string(),
    namespace: z.string(),
    volumes: z.array(define(`${prefix}.MovedVolume`, "A volume, and its claim.", { name: z.string(), claim: text })),
    pods: z.array(stoppedPodSchema),
    byArchive: z.boolean(),
    note: text,
  },
  {
    id: "The id of the order.",
    message: "What the move is doing or waiting for, or why it has failed.",
    namespace: "The namespace of the claims and pods.",
    volumes: "The volumes that move together. The first one has the order.",
    note: "How much of the data has passed through a voter.",
  },
);
export type MoveStatus = z.infer<typeof moveStatusSchema>;

export function isMoveUnderWay(status: MoveStatus | undefined): boolean {
  return status !== undefined && status.phase !== "Moved" && status.phase !== "Failed";
}

export function isStatusOf(order: MoveOrder, status: MoveStatus | undefined): boolean {
  return order.id === status?.id && order.to === status.to;
}
