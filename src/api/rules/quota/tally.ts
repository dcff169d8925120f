/** Computes the status of a quota from all objects that it counts. */
import type { ResourceQuota } from "../../kinds/resource-quota.ts";
import type { ApiObject } from "../../meta/object-meta.ts";
import type { AnyResource } from "../../resource.ts";
import {
  type Amounts,
  addAmounts,
  countAsQuantity,
  noAmounts,
  parseAmounts,
  pickAmounts,
  toResourceList,
} from "./amounts.ts";
import { countsAgainstQuota, usageInQuota } from "./usage.ts";

/** Returns the kinds whose objects can count against the quota. */
export function countedKinds({ spec }: Pick<ResourceQuota, "spec">, kinds: readonly AnyResource[]): AnyResource[] {
  const names = Object.keys(spec.hard ?? {});
  return kinds.filter(
    (kind) => kind.namespaced && kind.backing === "store" && names.some((name) => countsAgainstQuota(kind, name)),
  );
}

export interface KindContent {
  readonly resource: AnyResource;
  readonly objects: readonly ApiObject[];
}

/** Computes a quota's status. Unused resources are listed as 0, because admission refuses those with unknown usage. */
export function computeQuotaStatus(quota: ResourceQuota, content: readonly KindContent[]): ResourceQuota["status"] {
  const hard = parseAmounts(quota.spec.hard);
  let used: Amounts = new Map([...hard].map(([name, { format }]) => [name, { ...countAsQuantity(0), format }]));
  for (const { resource, objects } of content) {
    const counted = objects.map((object) => usageInQuota(quota, resource, object));
    used = addAmounts(used, counted.reduce(addAmounts, noAmounts));
  }
  return { hard: toResourceList(hard), used: toResourceList(pickAmounts(used, new Set(hard.keys()))) };
}
