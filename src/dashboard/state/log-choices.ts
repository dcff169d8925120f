/** The containers whose logs an application's page offers. Pure. */
import type { PodState, WorkloadState } from "./fleet-state.ts";
import { hasPodProblem } from "./pod-health.ts";
import { ownedJobs, ownedPods } from "./workload-progress.ts";

export interface LogChoice {
  readonly key: string;
  readonly words: string;
  /** The workload's key and the container's name. They stay the same when the pod is replaced. */
  readonly role: string;
  readonly pod: PodState;
  readonly container: string;
}

export interface LogSources {
  readonly workloads: readonly WorkloadState[];
  readonly pods: readonly PodState[];
  readonly awayBoards: ReadonlySet<string>;
}

/** The most telling comes first: one that can be read, one with a problem, one with an address, the newest. */
export function listLogChoices(shown: readonly WorkloadState[], fleet: LogSources): readonly LogChoice[] {
  const found = shown.flatMap((workload) =>
    [workload, ...ownedJobs(fleet.workloads, workload)]
      .flatMap((owner) => ownedPods(fleet.pods, owner))
      .flatMap((pod) => pod.containers.map(({ name: container }) => ({ workload, pod, container }))),
  );
  type Found = (typeof found)[number];
  const ranks: readonly ((each: Found) => number | boolean)[] = [
    ({ pod }) => pod.node !== undefined && !fleet.awayBoards.has(pod.node) && pod.phase !== "Pending",
    ({ pod }) => hasPodProblem(pod),
    ({ pod, container }) => pod.crashed === container,
    ({ workload }) => (workload.addresses ?? []).length > 0,
    ({ pod }) => Date.parse(pod.created),
  ];
  const compare = (one: Found, other: Found) =>
    ranks.map((rank) => Number(rank(other)) - Number(rank(one))).find((difference) => difference !== 0) ?? 0;
  return found.sort(compare).map(({ workload, pod, container }) => ({
    key: `${pod.name} ${container}`,
    words: `${pod.name}${pod.containers.length > 1 ? `/${container}` : ""}${pod.node ? ` on ${pod.node}` : ""}`,
    role: `${workload.key} ${container}`,
    pod,
    container,
  }));
}
