/** Ranks pods for eviction under resource pressure, like a kubelet, and writes the eviction message. Pure. */
import { staticPodAnnotation } from "#api/kinds/mirror-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";
import { formatAmount, isDiskResource, type PressureResource, type Shortage } from "./shortages.ts";

/** A pod's usage of the resource that the board is short of. */
export interface PodUse {
  readonly pod: Pod;
  readonly containers: readonly { readonly name: string; readonly amount: number }[];
  /** The additional usage of the pod's volumes. */
  readonly volumes: number;
}

/** Kubernetes' `SystemCriticalPriority`: pods that the node cannot do without. */
const criticalPriority = 2_000_000_000;

/**
 * Pods that use less than this share of the threshold are not evicted. Evicting them would not help, and a disk filled
 * by something else would make the board lose all its pods.
 */
export const worthShareMin = 0.1;
/** No pod is evicted for disk space if all candidates together would free less than this share of the missing amount. */
const reliefShareMin = 0.5;

/**
 * Sorts pods for eviction: first those above their requests, then by lowest priority, then by largest excess over their
 * requests. BestEffort pods request nothing, so they are always above.
 */
export function evictionOrder(
  uses: readonly PodUse[],
  { resource, threshold, available }: Pick<Shortage, "resource" | "threshold" | "available">,
): readonly PodUse[] {
  const ranked = uses
    .filter(({ pod }) => !isCritical(pod) && !isPodFinished(pod) && !isTerminating(pod))
    .map((use) => ({ use, total: totalUsage(use), excess: totalUsage(use) - totalRequest(use.pod, resource) }))
    .filter(({ total }) => total > 0 && total >= worthShareMin * threshold);
  const relief = ranked.reduce((sum, { total }) => sum + total, 0);
  if (isDiskResource(resource) && relief < reliefShareMin * (threshold - available)) return [];
  return ranked
    .toSorted(
      (a, b) =>
        Number(b.excess > 0) - Number(a.excess > 0) ||
        (a.use.pod.spec.priority ?? 0) - (b.use.pod.spec.priority ?? 0) ||
        b.excess - a.excess,
    )
    .map(({ use }) => use);
}

function isCritical({ metadata, spec }: Pod): boolean {
  const source = ownValue(metadata.annotations, staticPodAnnotation);
  return (spec.priority ?? 0) >= criticalPriority || (source !== undefined && source !== "api");
}

function totalUsage({ containers, volumes }: PodUse): number {
  return containers.reduce((sum, { amount }) => sum + amount, volumes);
}

/** Sums the requests of the pod's containers. Always 0 for processes and inodes, which cannot be requested. */
function totalRequest(pod: Pod, resource: PressureResource): number {
  return pod.spec.containers.reduce((sum, { name }) => sum + containerRequest(pod, name, resource), 0);
}

function containerRequest({ spec }: Pod, container: string, resource: PressureResource): number {
  const requests = spec.containers.find(({ name }) => name === container)?.resources.requests;
  return quantityValue(ownValue(requests, resource) ?? "0");
}

/** Returns a kubelet's eviction message, for the pod's status and its event. */
export function evictionMessage({ pod, containers }: PodUse, { resource, available, threshold }: Shortage): string {
  const text = (amount: number) => formatAmount(resource, amount);
  const above = containers
    .map(({ name, amount }) => ({ name, amount, request: containerRequest(pod, name, resource) }))
    .filter(({ amount, request }) => amount > request)
    .map(
      ({ name, amount, request }) =>
        `Container ${name} was using ${text(amount)}, request is ${text(request)}, has larger consumption of ${resource}. `,
    );
  const low = `The node was low on resource: ${resource}. Threshold quantity: ${text(threshold)}, available: ${text(available)}. `;
  return [low, ...above].join("");
}
