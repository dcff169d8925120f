/** Finds the amounts of a pod or claim that are outside the bounds of LimitRanges. The messages are Kubernetes' own. */
import type { LimitRangeItem } from "../../kinds/limit-range.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import type { Pod } from "../../kinds/pod.ts";
import { compareQuantities, formatQuantity, parseQuantity, type Quantity } from "../../meta/quantity.ts";
import { type Amounts, noAmounts, parseAmounts } from "./amounts.ts";
import { podLimits, podRequests } from "./pod-amounts.ts";

/** Returns a message for each LimitRange bound that the pod violates. */
export function podLimitViolations({ spec }: Pod, items: readonly LimitRangeItem[]): string[] {
  return items.flatMap((item) => {
    switch (item.type) {
      case "Container":
        return [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) =>
          checkBounds(item, parseAmounts(resources.requests), parseAmounts(resources.limits)),
        );
      case "Pod":
        return checkBounds(item, podRequests({ spec }), podLimits({ spec }));
      default:
        return [];
    }
  });
}

/** Returns a message for each LimitRange bound that the claim violates. Only requests are checked. */
export function claimLimitViolations({ spec }: PersistentVolumeClaim, items: readonly LimitRangeItem[]): string[] {
  const requests = parseAmounts(spec.resources?.requests);
  return items
    .filter(({ type }) => type === "PersistentVolumeClaim")
    .flatMap((item) => [
      ...sortedEntries(item.min).flatMap(([name, min]) => checkMinimum(item.type, name, min, requests, noAmounts)),
      ...sortedEntries(item.max).flatMap(([name, max]) => {
        const words = `maximum ${name} usage per ${item.type} is ${max}`;
        const request = requests.get(name);
        if (request === undefined) return [`${words}.  No request is specified`];
        return isAboveBound(request, max) ? [`${words}, but request is ${formatQuantity(request)}`] : [];
      }),
    ]);
}

function checkBounds(item: LimitRangeItem, requests: Amounts, limits: Amounts): string[] {
  const { type } = item;
  return [
    ...sortedEntries(item.min).flatMap(([name, min]) => checkMinimum(type, name, min, requests, limits)),
    ...sortedEntries(item.max).flatMap(([name, max]) => checkMaximum(type, name, max, requests, limits)),
    ...sortedEntries(item.maxLimitRequestRatio).flatMap(([name, ratio]) =>
      checkRatio(type, name, ratio, requests, limits),
    ),
  ];
}

function checkMinimum(type: string, name: string, min: string, requests: Amounts, limits: Amounts): string[] {
  const words = `minimum ${name} usage per ${type} is ${min}`;
  const request = requests.get(name);
  const limit = limits.get(name);
  if (request === undefined) return [`${words}.  No request is specified`];
  if (isBelowBound(request, min)) return [`${words}, but request is ${formatQuantity(request)}`];
  if (limit !== undefined && isBelowBound(limit, min)) return [`${words}, but limit is ${formatQuantity(limit)}`];
  return [];
}

function checkMaximum(type: string, name: string, max: string, requests: Amounts, limits: Amounts): string[] {
  const words = `maximum ${name} usage per ${type} is ${max}`;
  const request = requests.get(name);
  const limit = limits.get(name);
  if (limit === undefined) return [`${words}.  No limit is specified`];
  if (isAboveBound(limit, max)) return [`${words}, but limit is ${formatQuantity(limit)}`];
  if (request !== undefined && isAboveBound(request, max))
    return [`${words}, but request is ${formatQuantity(request)}`];
  return [];
}

function checkRatio(type: string, name: string, ratio: string, requests: Amounts, limits: Amounts): string[] {
  const words = `${name} max limit to request ratio per ${type} is ${ratio}`;
  const request = requests.get(name);
  const limit = limits.get(name);
  if (request === undefined || request.nano === 0n) return [`${words}, but no request is specified or request is 0`];
  if (limit === undefined || limit.nano === 0n) return [`${words}, but no limit is specified or limit is 0`];
  const isSteep = limit.nano * 1_000_000_000n > request.nano * (parseQuantity(ratio)?.nano ?? 0n);
  const provided = Number(limit.nano) / Number(request.nano);
  return isSteep ? [`${words}, but provided ratio is ${provided.toFixed(6)}`] : [];
}

function sortedEntries(list: Readonly<Record<string, string>> | undefined): [string, string][] {
  return Object.entries(list ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
}

function isBelowBound(quantity: Quantity, bound: string): boolean {
  return compareQuantities(formatQuantity(quantity), bound) < 0;
}

function isAboveBound(quantity: Quantity, bound: string): boolean {
  return compareQuantities(formatQuantity(quantity), bound) > 0;
}
