/** Decides whether an indexed Job has succeeded before all its indexes have. */
import type { Job } from "#api/kinds/batch/job.ts";
import { countCommonIndexes, countIndexes, type IndexSet, parseIndexSet } from "./index-set.ts";

/** Returns the position of the first `successPolicy` rule that the succeeded indexes satisfy. */
export function findSatisfiedSuccessRule({ spec }: Job, succeeded: IndexSet): number | undefined {
  if (succeeded.length === 0) return undefined;
  const index = (spec.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    if (succeededIndexes === undefined)
      return succeededCount !== undefined && countIndexes(succeeded) >= succeededCount;
    const required = parseIndexSet(succeededIndexes, spec.completions ?? 0);
    return required.length > 0 && countCommonIndexes(required, succeeded) >= (succeededCount ?? countIndexes(required));
  });
  return index < 0 ? undefined : index;
}
