/** Computes how much one object counts against each entry of a ResourceQuota. */
import { isClaim, isPod, isService } from "../../kinds/kind-guards.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../../kinds/pod.ts";
import { isPodFinished } from "../../kinds/pod-state.ts";
import type { ResourceQuota } from "../../kinds/resource-quota.ts";
import type { Service } from "../../kinds/service.ts";
import type { ApiObject } from "../../meta/object-meta.ts";
import { parseQuantity, type Quantity } from "../../meta/quantity.ts";
import { type AnyResource, qualifiedPlural } from "../../resource.ts";
import { type Amounts, addAmounts, countAsQuantity, noAmounts } from "./amounts.ts";
import { podLimits, podRequests } from "./pod-amounts.ts";
import { isInScope } from "./scopes.ts";

/** Resources that quotas also count without the `count/` prefix. */
const plainlyCounted: ReadonlySet<string> = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
]);
const classSuffix = ".storageclass.storage.k8s.io/";
const computeNames: ReadonlySet<string> = new Set(["cpu", "memory", "ephemeral-storage"]);

/** Returns what one object uses of this quota. It must already be parsed by the schema of `resource`. */
export function usageInQuota(quota: Pick<ResourceQuota, "spec">, resource: AnyResource, object: ApiObject): Amounts {
  const own = isInScope(quota, object) ? quotaUsageOf(resource, object) : noAmounts;
  const reserved = resource.reservedPods?.(object);
  if (reserved === undefined) return own;
  const count = BigInt(reserved.count);
  const ofOne = Array.from(usageInQuota(quota, podResource, reserved.pod));
  return addAmounts(own, new Map(ofOne.map(([name, amount]) => [name, { ...amount, nano: amount.nano * count }])));
}

function quotaUsageOf(resource: AnyResource, object: ApiObject): Amounts {
  const usage = new Map<string, Quantity>([[`count/${qualifiedPlural(resource)}`, countAsQuantity(1)]]);
  if (resource.group === "" && plainlyCounted.has(resource.plural)) usage.set(resource.plural, countAsQuantity(1));
  if (isPod(object)) return podUsage(usage, object);
  if (isService(object)) addServiceUsage(usage, object);
  if (isClaim(object)) addClaimUsage(usage, object);
  return usage;
}

/** Adds a pod's requests and limits to `usage`. A finished pod counts only for `count/pods`. */
function podUsage(usage: Map<string, Quantity>, pod: Pod): Amounts {
  if (isPodFinished(pod)) {
    usage.delete("pods");
    return usage;
  }
  for (const [name, quantity] of podRequests(pod)) {
    usage.set(`requests.${name}`, quantity);
    if (computeNames.has(name) || name.startsWith("hugepages-")) usage.set(name, quantity);
  }
  for (const [name, quantity] of podLimits(pod)) usage.set(`limits.${name}`, quantity);
  return usage;
}

function addServiceUsage(usage: Map<string, Quantity>, { spec }: Service): void {
  const { ports = [], type } = spec;
  if (type === "LoadBalancer") usage.set("services.loadbalancers", countAsQuantity(1));
  const nodePorts = type === "NodePort" ? ports.length : ports.filter(({ nodePort = 0 }) => nodePort !== 0).length;
  if (nodePorts > 0) usage.set("services.nodeports", countAsQuantity(nodePorts));
}

function addClaimUsage(usage: Map<string, Quantity>, { spec }: PersistentVolumeClaim): void {
  const { storageClassName } = spec;
  const storage = parseQuantity(spec.resources?.requests?.["storage"] ?? "");
  if (storage !== undefined) usage.set("requests.storage", storage);
  if (storageClassName === undefined || storageClassName === "") return;
  usage.set(`${storageClassName}${classSuffix}persistentvolumeclaims`, countAsQuantity(1));
  if (storage !== undefined) usage.set(`${storageClassName}${classSuffix}requests.storage`, storage);
}

/** Whether objects of `resource` can ever count against the quota entry `name`. */
export function countsAgainstQuota(resource: AnyResource, name: string): boolean {
  if (name === `count/${qualifiedPlural(resource)}`) return true;
  if (resource.reservedPods !== undefined) return countsAgainstQuota(podResource, name);
  if (resource.group !== "") return false;
  if (name === resource.plural) return plainlyCounted.has(name);
  switch (resource.plural) {
    case "pods":
      return isComputeResource(name);
    case "services":
      return name === "services.loadbalancers" || name === "services.nodeports";
    case "persistentvolumeclaims":
      return name === "requests.storage" || name.includes(classSuffix);
    default:
      return false;
  }
}

/** Whether a quota entry refers to container requests or limits. */
function isComputeResource(name: string): boolean {
  if (name === "requests.storage" || name.includes(classSuffix)) return false;
  return computeNames.has(name) || /^(requests\.|limits\.|hugepages-)/.test(name);
}
