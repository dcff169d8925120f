/**
 * The request to restore paths of a board from a backup, and its outcome. Both are on the BackupSchedule, which only
 * administrators may change: no namespaced object can cause a board's path to be replaced.
 */

import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";

/** On a schedule: a request to restore paths of a board, as JSON. */
export const restorePathsAnnotation = "bramble.io/restore-paths";

const requestSchema = z.object({
  /** Identifies the request; the result has the same ID. */
  id: z.string(),
  backup: z.string(),
  /** The board from which the paths were backed up. */
  board: z.string(),
  /** The board to which the paths are restored. */
  to: z.string(),
  paths: z.array(z.string()).min(1),
  /** Creates missing directories above the paths. Set if pods mount the paths: they wait instead of creating them. */
  createsParents: z.boolean().optional(),
});
export type PathRestoreRequest = z.infer<typeof requestSchema>;

export const pathRestoreOrder = defineJsonAnnotation(restorePathsAnnotation, requestSchema);

/** On a schedule: the result of a path restore. `failure` is the reason, if the restore has failed. `restored` has the paths' keys. */
export const pathRestoreReport = defineJsonAnnotation(
  "bramble.io/restored-paths",
  z.object({
    id: z.string(),
    message: z.string(),
    failure: z.string().optional(),
    restored: z.array(z.string()).optional(),
  }),
);
