/** Finds a workload's RolloutState in a cache. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type ObjectCache, objectKey } from "#client/object-cache.ts";
import type { RolloutState } from "../contract/rollout-state.ts";
import { rolloutStateName } from "../contract/rollout-state-name.ts";

/** Returns the workload's RolloutState. Ignores one left by an earlier workload with the same name. */
export function findRolloutState(
  states: ObjectCache<RolloutState>,
  { kind, metadata: { name, namespace, uid } }: Pick<ApiObject, "kind" | "metadata">,
): RolloutState | undefined {
  const state = states.get(objectKey({ metadata: { name: rolloutStateName(kind, name), namespace } }));
  return state !== undefined && controllerOf(state)?.uid === uid ? state : undefined;
}
