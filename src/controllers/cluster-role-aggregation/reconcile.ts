/** Updates the rules of aggregated ClusterRoles whenever a role changes. */
import { clusterRoleResource } from "#api/kinds/rbac/cluster-role.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { planAggregation } from "./plan.ts";

export function clusterRoleAggregationController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const roles = informers.for(clusterRoleResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const role = roles.cache.get(name);
    const rules = role === undefined ? undefined : planAggregation(role, roles.cache.values());
    if (role !== undefined && rules !== undefined)
      await client.update(clusterRoleResource, { ...role, rules: [...rules] }, signal);
    return done;
  }

  const aggregatedRoleNames = () =>
    Array.from(roles.cache.values())
      .filter(({ aggregationRule }) => aggregationRule !== undefined)
      .map(({ metadata }) => metadata.name);
  return defineController(context, {
    name: "cluster-role-aggregation",
    // Wake all aggregated roles on any change: each may select the changed role, and they are few.
    watches: [watch(roles, aggregatedRoleNames)],
    reconcile,
  });
}
