/** The order to drain a board, and its progress. Both are Bramble's additions to the kind Node. */
import { z } from "zod";
import { define, definitionPrefix, int32Value, requiredText, text } from "../meta/schema.ts";
import { moveStatusSchema } from "./volume-move.ts";

const prefix = definitionPrefix.bramble;

export const drainOrderSchema = define(
  `${prefix}.DrainOrder`,
  "Asks the leader to move the board's volumes and evict its pods. An uncordon calls the drain off.",
  {
    id: requiredText,
    scope: z.enum(["All", "Pods", "Volumes"]).default("All"),
    force: z.boolean().default(false),
    deleteEmptydirData: z.boolean().default(false),
    gracePeriodSeconds: int32Value.optional(),
    timeoutSeconds: int32Value.optional(),
  },
  {
    id: "Any text that tells this order from the one before. The status repeats it.",
    scope: "Pods leaves the volumes on the board. Volumes stops only the pods of the volumes that move.",
    force: "Also evicts pods that no controller recreates.",
    deleteEmptydirData: "Also evicts pods with emptyDir volumes.",
    gracePeriodSeconds: "The time that evicted pods have to stop; by default their own.",
    timeoutSeconds: "The time after which the drain is given up. A new leader counts from zero.",
  },
);
export type DrainOrder = z.infer<typeof drainOrderSchema>;

const evictedPodSchema = define(`${prefix}.EvictedPod`, "A pod that a drain evicts.", {
  namespace: z.string(),
  name: z.string(),
  uid: z.string(),
  state: z.enum(["Waiting", "Blocked", "Evicting", "Evicted", "Failed"]),
  message: text,
});
export type EvictedPod = z.infer<typeof evictedPodSchema>;

const dataLeftSchema = define(`${prefix}.DataLeft`, "Data that stays on a drained board.", {
  type: z.enum(["Volume", "Path", "Directory", "Backlog"]),
  volume: text,
  message: z.string(),
});
export type DataLeft = z.infer<typeof dataLeftSchema>;

export const drainStatusSchema = define(
  `${prefix}.DrainStatus`,
  "How far the last drain has come. It stays until the board is uncordoned.",
  {
    id: z.string(),
    phase: z.enum(["Draining", "Drained", "Failed"]),
    message: z.string(),
    pods: z.array(evictedPodSchema),
    moves: z.array(moveStatusSchema),
    left: z.array(dataLeftSchema),
  },
  {
    id: "The id of the order.",
    message: "What the drain is doing or waiting for, or why it has failed.",
    left: "The data that stays on the board. The list is complete once the drain has ended.",
  },
);
export type DrainStatus = z.infer<typeof drainStatusSchema>;
