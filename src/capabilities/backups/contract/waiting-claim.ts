/** Recreates a claim from a backup. */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { selectedNodeAnnotation } from "#api/volume-names.ts";
import { holdEntries, holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { type RestoreRequest, restoreOrder } from "./restoring.ts";

/** Returns the claim unbound. It gets a volume on the board of its first pod, which waits for the restore. */
export function toClaimAwaitingRestore(claim: PersistentVolumeClaim, request: RestoreRequest): PersistentVolumeClaim {
  const {
    volumeName: _volume,
    dataSource: _source,
    dataSourceRef: _reference,
    hold: _hold,
    operation: _operation,
    ...spec
  } = claim.spec;
  const kept = Object.entries(claim.metadata.annotations ?? {}).filter(
    ([key]) => ![selectedNodeAnnotation, restoreOrder.key, restoredAnnotation, restoreFailureAnnotation].includes(key),
  );
  const annotations = { ...Object.fromEntries(kept), ...holdEntries(holdReasons.restoreBackup(request)) };
  return { ...claim, metadata: { ...claim.metadata, annotations }, spec, status: { phase: "Pending" } };
}
