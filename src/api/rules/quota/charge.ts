/**
 * Charges a new or changed object to a quota. The messages are Kubernetes' own, because tools and people search for
 * them.
 */
import type { Container } from "../../kinds/container.ts";
import { isPod } from "../../kinds/kind-guards.ts";
import type { ResourceQuota } from "../../kinds/resource-quota.ts";
import type { ResourceList } from "../../kinds/resource-requirements.ts";
import type { ApiObject } from "../../meta/object-meta.ts";
import { formatQuantity } from "../../meta/quantity.ts";
import type { AnyResource } from "../../resource.ts";
import {
  type Amounts,
  addAmounts,
  noAmounts,
  parseAmounts,
  pickAmounts,
  subtractAmounts,
  toResourceList,
} from "./amounts.ts";
import { isInScope } from "./scopes.ts";
import { countsAgainstQuota, usageInQuota } from "./usage.ts";

export type Charge =
  | { readonly type: "unaffected" }
  /** The write is allowed. `used` is the quota's new usage. */
  | { readonly type: "allowed"; readonly used: ResourceList }
  | { readonly type: "refused"; readonly why: string };

/**
 * Checks a write against a quota. `before` is the previous object, or undefined on creation. `replaced` is another
 * object that will be gone when the new one is created.
 */
export function chargeQuota(
  quota: ResourceQuota,
  resource: AnyResource,
  next: ApiObject,
  before: ApiObject | undefined,
  replaced?: ApiObject,
): Charge {
  const hard = parseAmounts(quota.spec.hard);
  const bounded = new Set([...hard.keys()].filter((name) => countsAgainstQuota(resource, name)));
  if (bounded.size === 0 || !isInScope(quota, resource.reservedPods?.(next)?.pod ?? next))
    return { type: "unaffected" };
  const { name } = quota.metadata;
  if (before === undefined) {
    const missing = describeMissingResources(bounded, next);
    if (missing !== undefined) return { type: "refused", why: `failed quota: ${name}: must specify ${missing}` };
  }
  const usageOf = (object: ApiObject | undefined) =>
    object === undefined ? noAmounts : pickAmounts(usageInQuota(quota, resource, object), bounded);
  const change = subtractAmounts(usageOf(next), usageOf(before));
  const growing = new Set([...change].filter(([, { nano }]) => nano > 0n).map(([growth]) => growth));
  // A write that does not increase usage is always allowed. The quota controller records decreases.
  if (growing.size === 0) return { type: "unaffected" };
  const requested = pickAmounts(change, growing);
  const recorded = parseAmounts(quota.status.used);
  const unknown = [...growing].filter((one) => !recorded.has(one)).sort();
  if (unknown.length > 0) {
    return { type: "refused", why: `status unknown for quota: ${name}, resources: ${unknown.join(",")}` };
  }
  const used = addAmounts(recorded, subtractAmounts(noAmounts, usageOf(replaced)));
  const total = addAmounts(used, requested);
  const exceeded = new Set([...growing].filter((one) => (total.get(one)?.nano ?? 0n) > (hard.get(one)?.nano ?? 0n)));
  if (exceeded.size === 0) return { type: "allowed", used: toResourceList(total) };
  const words = [requested, used, hard].map((amounts) => formatAmounts(pickAmounts(amounts, exceeded)));
  return {
    type: "refused",
    why: `exceeded quota: ${name}, requested: ${words[0]}, used: ${words[1]}, limited: ${words[2]}`,
  };
}

function formatAmounts(amounts: Amounts): string {
  return [...amounts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, quantity]) => `${name}=${formatQuantity(quantity)}`)
    .join(",");
}

const requiredOfContainers = /^((requests|limits)\.)?(cpu|memory|ephemeral-storage)$/;

/** Lists containers without a request or limit that the quota requires: `limits.cpu for: app; memory for: app,init`. */
function describeMissingResources(bounded: ReadonlySet<string>, object: ApiObject): string | undefined {
  if (!isPod(object)) return undefined;
  const required = [...bounded].filter((name) => requiredOfContainers.test(name)).sort();
  const containers = [...object.spec.containers, ...(object.spec.initContainers ?? [])];
  const missing = required.flatMap((name) => {
    const without = containers
      .filter((container) => !specifiesResource(container, name))
      .map((container) => container.name);
    return without.length === 0 ? [] : [`${name} for: ${without.sort().join(",")}`];
  });
  return missing.length === 0 ? undefined : missing.join("; ");
}

function specifiesResource({ resources }: Container, bound: string): boolean {
  const [list, name] = bound.startsWith("limits.")
    ? [resources.limits, bound.slice("limits.".length)]
    : [resources.requests, bound.replace("requests.", "")];
  return Object.hasOwn(list ?? {}, name);
}
