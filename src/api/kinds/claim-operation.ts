/** A claim's hold, the order for an operation on claims, and its progress. All are Bramble's additions to the kind. */

import { z } from "zod";
import { define, definitionPrefix, requiredText, stringMap, text } from "../meta/schema.ts";
import { stoppedPodSchema } from "./volume-move.ts";

const prefix = definitionPrefix.bramble;

export const holdOwnerSchema = define(
  `${prefix}.HoldOwner`,
  "The owner of a claim's hold. It counts only while the annotation bramble.io/copying has its text.",
  {
    id: requiredText,
    text: requiredText,
    by: text,
    since: text,
    claims: z.array(z.string()).optional(),
    problem: text,
    aside: z.int().optional(),
  },
  {
    id: "The attempt that has taken the hold. No other releases it.",
    claims: "All claims of the leader's operation. The first one has the order.",
    problem: "Why the operation has halted, and how to go on.",
    aside: "The board may put a backup in place, and has not answered. The name of the former data gets this number.",
  },
);
export type HoldOwner = z.infer<typeof holdOwnerSchema>;

const orderedClaimSchema = define(`${prefix}.OrderedClaim`, "A claim, its next board, and the data that it gets.", {
  name: requiredText,
  board: text,
  directory: text,
  schedule: text,
  backup: text,
});
export type OrderedClaim = z.infer<typeof orderedClaimSchema>;

export const operationOrderSchema = define(
  `${prefix}.OperationOrder`,
  "Asks the leader to hold claims, stop their pods, save or replace their data, and release them.",
  {
    id: requiredText,
    action: z.enum(["Save", "RestoreFile", "RestoreBackup", "UseDirectory"]),
    claims: z.array(orderedClaimSchema).min(1),
    force: z.boolean().default(false),
    keepsPods: z.boolean().default(false),
    command: define(`${prefix}.CommandReport`, "The report of a command that does a part of the work itself.", {
      state: z.enum(["Working", "Changing", "Done", "Failed", "Unknown"]),
      beat: z.int(),
      message: text,
    }).optional(),
    attempt: z.int().default(0),
    undo: z.boolean().default(false),
    by: text,
    since: text,
  },
  {
    claims: "Sorted by name, beginning with this claim.",
    keepsPods: "Stops no pod. A directory is used beside the pods; anything else fails if the claims have pods.",
    attempt: "A higher number repeats what has failed.",
    undo: "Calls the operation off, and gives the claims their former data.",
  },
);
export type OperationOrder = z.infer<typeof operationOrderSchema>;

const claimProgressSchema = define(
  `${prefix}.ClaimProgress`,
  "How far an operation has come with one claim.",
  {
    name: z.string(),
    state: z.enum(["Free", "Waiting", "Asked", "Done", "HandedOver", "Failed", "Returning", "Returned"]),
    message: text,
    from: text,
    known: z.array(z.string()).optional(),
    former: text,
    earlierAnnotations: stringMap,
    earlierOwner: holdOwnerSchema.optional(),
  },
  {
    from: "The board that had the volume before.",
    known: "The claim's earlier data that was in the trash or put aside before.",
    former: "The data that the operation has replaced, while it is brought back.",
    earlierAnnotations: "The hold that the operation has taken over, and gives back if it fails.",
  },
);
export type ClaimProgress = z.infer<typeof claimProgressSchema>;

export const operationStatusSchema = define(`${prefix}.OperationStatus`, "How far the last operation has come.", {
  id: z.string(),
  attempt: z.int(),
  phase: z.enum(["Holding", "Stopping", "Acting", "Halted", "Releasing", "Cancelling", "Succeeded", "Failed"]),
  message: z.string(),
  claims: z.array(claimProgressSchema),
  pods: z.array(stoppedPodSchema),
});
export type OperationStatus = z.infer<typeof operationStatusSchema>;

export function hasOperationEnded({ phase }: OperationStatus): boolean {
  return phase === "Succeeded" || phase === "Failed";
}
