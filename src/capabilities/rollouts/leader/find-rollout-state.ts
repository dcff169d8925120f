/** Finds a workload's RolloutState in a cache. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type ObjectCache, objectKey } from "#client/object-cache.ts";
import { projectOfSet } from "../contract/projects/membership.ts";
import type { RolloutState } from "../contract/rollout-state.ts";
import { rolloutStateName, stateNameOfWorkload } from "../contract/rollout-state-name.ts";

/** Returns the workload's RolloutState, or else its Project's. Ignores one left by an earlier workload with the same name. */
export function findRolloutState(
  states: ObjectCache<RolloutState>,
  workload: Pick<ApiObject, "kind" | "metadata">,
): RolloutState | undefined {
  const { name, namespace, uid } = workload.metadata;
  const find = (stateName: string) => states.get(objectKey({ metadata: { name: stateName, namespace } }));
  const own = find(rolloutStateName(workload.kind, name));
  if (own !== undefined && controllerOf(own)?.uid === uid) return own;
  return projectOfSet(workload) === undefined ? undefined : find(stateNameOfWorkload(workload));
}
