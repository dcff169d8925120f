/** Compares a metric of pods with its target: an average value, or a share of what the pods request. */
import type { Pod } from "#api/kinds/pod.ts";
import { sidecarsOf } from "#api/kinds/pod-state.ts";
import { quantityMilliValue } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";
import type { TargetComparison } from "./replicas-by-pods.ts";

/** Compares the average of all pods with `targetMilli`. */
export function compareAverage(targetMilli: number): TargetComparison {
  return {
    measure(values) {
      const averageMilli = Math.floor(sumValues(values.values()) / values.size);
      return { ratio: averageMilli / targetMilli, averageMilli };
    },
    assumed: () => targetMilli,
  };
}

export interface Requested {
  readonly resource: string;
  /** The container's name; all containers of the pod if absent. */
  readonly container?: string | undefined;
}

/** Compares the pods' usage with their requests. Returns a message if a container has no request. */
export function compareUtilization(
  pods: readonly Pod[],
  requested: Requested,
  targetPercent: number,
): TargetComparison | string {
  const requests = new Map<string, number>();
  for (const pod of pods) {
    const request = sumPodRequests(pod, requested);
    if (typeof request === "string") return request;
    requests.set(pod.metadata.name, request);
  }
  const requestedBy = (names: Iterable<string>) => sumValues(Array.from(names, (name) => requests.get(name) ?? 0));
  return {
    measure(values) {
      const used = sumValues(values.values());
      const percent = Math.floor((used * 100) / requestedBy(values.keys()));
      return { ratio: percent / targetPercent, percent, averageMilli: Math.floor(used / values.size) };
    },
    assumed: (name) => Math.floor(((requests.get(name) ?? 0) * Math.max(100, targetPercent)) / 100),
  };
}

/** Sums the containers' requests, in thousandths. Returns an error message if a container has no request. */
function sumPodRequests(pod: Pod, { resource, container }: Requested): number | string {
  const { name } = pod.metadata;
  const all = [...pod.spec.containers, ...sidecarsOf(pod)];
  const counted = container === undefined ? all : all.filter((each) => each.name === container);
  if (counted.length === 0) return `container ${container} not found in Pod ${name}`;
  let sum = 0;
  for (const { name: part, resources } of counted) {
    const request = quantityMilliValue(ownValue(resources.requests, resource) ?? "0");
    // Without any requests there is no percentage.
    if (request === 0) return `missing request for ${resource} in container ${part} of Pod ${name}`;
    sum += request;
  }
  return sum;
}

function sumValues(values: Iterable<number>): number {
  let sum = 0;
  for (const value of values) sum += value;
  return sum;
}
