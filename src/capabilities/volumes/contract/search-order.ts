/** The order for all boards to report their directories, while a restored fleet looks for its claims' data. */
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { dataSearchCondition } from "./volume-names.ts";

/**
 * Returns the order's ID; undefined without a search. It is the oldest revision of the searched claims, so no answer in
 * a restored state can have it.
 */
export function findSearchOrder(claims: readonly PersistentVolumeClaim[]): string | undefined {
  const revisions = claims.filter(isSearched).map(({ metadata }) => Number(metadata.resourceVersion));
  return revisions.length === 0 ? undefined : String(Math.min(...revisions));
}

export function isSearched({ status }: PersistentVolumeClaim): boolean {
  return isConditionTrue(status.conditions, dataSearchCondition);
}
