/**
 * The requests and limits of a whole pod: its own, or else the sum of its containers, or its largest init container if that
 * is more.
 */
import type { Container } from "../../kinds/container.ts";
import type { Pod } from "../../kinds/pod.ts";
import { isSidecar } from "../../kinds/pod-state.ts";
import { type Amounts, addAmounts, maxAmounts, noAmounts, parseAmounts } from "./amounts.ts";

/** The fields that determine a pod's requests and limits. */
export type ResourceSpec = Pick<Pod["spec"], "initContainers" | "containers" | "resources" | "overhead">;

export function podRequests({ spec }: { readonly spec: ResourceSpec }): Amounts {
  const ofContainers = peakAmounts(spec, ({ resources }) => parseAmounts(resources.requests));
  const requests = new Map([...ofContainers, ...parseAmounts(spec.resources?.requests)]);
  return addAmounts(requests, parseAmounts(spec.overhead));
}

/** Returns the limits of a whole pod. Resources without any limit are omitted. */
export function podLimits({ spec }: Pick<Pod, "spec">): Amounts {
  const ofContainers = peakAmounts(spec, ({ resources }) => parseAmounts(resources.limits));
  const limits = new Map([...ofContainers, ...parseAmounts(spec.resources?.limits)]);
  const overhead = [...parseAmounts(spec.overhead)].filter(([name]) => limits.has(name));
  return addAmounts(limits, new Map(overhead));
}

/** Returns the peak total over a pod's life. Each init container runs together with the sidecars started before it. */
function peakAmounts(spec: ResourceSpec, of: (container: Container) => Amounts): Amounts {
  let sidecars = noAmounts;
  let atOnce = noAmounts;
  for (const container of spec.initContainers ?? []) {
    if (isSidecar(container)) {
      sidecars = addAmounts(sidecars, of(container));
      atOnce = maxAmounts(atOnce, sidecars);
    } else atOnce = maxAmounts(atOnce, addAmounts(sidecars, of(container)));
  }
  return maxAmounts(atOnce, spec.containers.map(of).reduce(addAmounts, sidecars));
}
