/**
 * The request to bring paths of a board back from a backup, and its outcome. Both stand on the BackupSchedule, which only
 * administrators may change: no object of a namespace can have a board's path replaced.
 */
import { z } from "zod";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { jsonOf } from "../../../lib/json-of.ts";

export const restorePathsAnnotation = "bramble.io/restore-paths";
export const restoredPathsAnnotation = "bramble.io/restored-paths";

const requestSchema = z.object({
  /** The outcome repeats it. */
  id: z.string(),
  backup: z.string(),
  /** The board whose paths the backup has. */
  board: z.string(),
  /** The board that gets them. */
  to: z.string(),
  paths: z.array(z.string()).min(1),
});
export type PathRestoreRequest = z.infer<typeof requestSchema>;

const outcomeSchema = z.object({ id: z.string(), message: z.string(), failure: z.string().optional() });

export function pathRestoreOf({ metadata }: ApiObject): PathRestoreRequest | undefined {
  return requestSchema.safeParse(jsonOf(metadata.annotations?.[restorePathsAnnotation] ?? "")).data;
}

/** `failure` is the reason of one. */
export function pathRestoreOutcomeOf({ metadata }: ApiObject): z.infer<typeof outcomeSchema> | undefined {
  return outcomeSchema.safeParse(jsonOf(metadata.annotations?.[restoredPathsAnnotation] ?? "")).data;
}
