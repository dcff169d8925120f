/**
 * The request to bring paths of a board back from a backup, and its outcome. Both stand on the BackupSchedule, which only
 * administrators may change: no object of a namespace can have a board's path replaced.
 */

import { z } from "zod";
import { defineJsonAnnotation } from "../../../api/meta/json-annotation.ts";

export const restorePathsAnnotation = "bramble.io/restore-paths";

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

export const pathRestoreOrder = defineJsonAnnotation(restorePathsAnnotation, requestSchema);

/** `failure` is the reason, if the restore has failed. */
export const pathRestoreReport = defineJsonAnnotation(
  "bramble.io/restored-paths",
  z.object({ id: z.string(), message: z.string(), failure: z.string().optional() }),
);
