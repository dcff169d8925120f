/** What a claim is held for. Code decides by this, and the text of `bramble.io/copying` is only for people. */
import { z } from "zod";
import { defineJsonAnnotation } from "../../meta/json-annotation.ts";

const backupNameSchema = z.object({ schedule: z.string(), backup: z.string() });
export type BackupName = z.infer<typeof backupNameSchema>;

const holdPurposeSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("move"), to: z.string() }),
  /** A restored fleet looks for the claim's newest data. */
  z.object({ type: z.literal("search") }),
  /** Asks the leader to restore the backup. */
  z.object({ type: z.literal("restoreBackup"), name: backupNameSchema }),
  /** Belongs to the restore of a backup, but asks for nothing. */
  z.object({ type: z.literal("prepareBackup"), name: backupNameSchema.optional() }),
  /** The claim returns from the trash with its application. */
  z.object({ type: z.literal("return") }),
]);
export type HoldPurpose = z.infer<typeof holdPurposeSchema>;

/** On claims, beside `bramble.io/copying`: what they are held for, as JSON. It counts only while that has this `text`. */
export const holdPurposeAnnotation = "bramble.io/hold-purpose";

export const holdPurposeRecord = defineJsonAnnotation(
  holdPurposeAnnotation,
  z.object({ text: z.string(), purpose: holdPurposeSchema }),
);
