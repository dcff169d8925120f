/** `depends_on`: the order of starts among pods, and among the containers of one pod. */

import { startsAfterAnnotation } from "../annotations.ts";
import type { DependencyState } from "../lifecycle.ts";
import type { Value } from "../value.ts";
import { type Conversion, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

const states: ReadonlyMap<string, DependencyState> = new Map([
  ["service_started", "started"],
  ["service_healthy", "healthy"],
  ["service_completed_successfully", "completed"],
]);

/** One entry of `depends_on`: `service` in `pod` waits until `other` in `otherPod` has the state. */
export interface Dependency {
  readonly service: Value;
  readonly pod: DraftPod;
  readonly other: Value;
  readonly otherPod: DraftPod;
  readonly state: DependencyState;
  readonly isRequired: boolean;
  /** Whether a change of `other` restarts `service`. */
  readonly restarts: boolean;
}

/** Lists the dependencies on services that run. */
export function readDependencies(pods: readonly DraftPod[]): readonly Dependency[] {
  const members = pods.flatMap((pod) => pod.services.map((service) => ({ service, pod })));
  const byName = new Map(members.map((member) => [member.service.key, member]));
  return members.flatMap((member) =>
    (member.service.get("depends_on")?.entries() ?? []).flatMap(([name, entry]) => {
      const written = entry.getRequired("condition");
      const state = states.get(written.text());
      if (state === undefined)
        throw written.error(`the condition ${written.quotedText()} is none of ${[...states.keys()].join(", ")}`);
      const isRequired = entry.getRequired("required").asBoolean();
      const restarts = entry.get("restart")?.asBoolean() === true;
      const found = byName.get(name);
      return found === undefined
        ? []
        : { ...member, other: found.service, otherPod: found.pod, state, isRequired, restarts };
    }),
  );
}

/** Sorts the pods so that each follows those that it depends on. Throws for a cycle, which sharing a network can create. */
export function sortByDependencies(
  pods: readonly DraftPod[],
  dependencies: readonly Dependency[],
): readonly DraftPod[] {
  const waits = Map.groupBy(dependencies.filter(isBetweenPods), ({ pod }) => pod);
  const left = new Set(pods);
  const sorted: DraftPod[] = [];
  const isFree = (pod: DraftPod) => !waits.get(pod)?.some(({ otherPod }) => left.has(otherPod));
  for (let free = pods.find(isFree); free !== undefined; free = left.values().find(isFree)) {
    left.delete(free);
    sorted.push(free);
  }
  const [stuck] = left;
  if (stuck === undefined) return sorted;
  throw stuck.main.error(
    `depends_on has a cycle among ${[...left].map(({ name }) => name).join(", ")}, because services that share a network are one pod: remove a dependency`,
  );
}

export function isBetweenPods({ pod, otherPod }: Dependency): boolean {
  return otherPod !== pod && otherPod.replicas > 0;
}

/** Makes the pod and its containers wait. `own` are the pod's dependencies. Returns the other pods that may fail. */
export function addWaits(pod: DraftPod, own: readonly Dependency[], conversion: Conversion): string[] | undefined {
  const waits = new Map<string, DependencyState>();
  for (const dependency of own.filter(isBetweenPods)) {
    const name = formatAwaitedName(dependency);
    if (dependency.state !== "started" || !waits.has(name)) waits.set(name, dependency.state);
  }
  for (const [name, state] of waits) pod.addToAnnotation(startsAfterAnnotation, `${name}=${state}`);
  for (const service of pod.services.slice(1)) addContainerWaits(service, pod, own, conversion);
  return listOptionalNames(own.filter(isBetweenPods));
}

function listOptionalNames(dependencies: readonly Dependency[]): string[] | undefined {
  const required = new Set(dependencies.filter(({ isRequired }) => isRequired).map(formatAwaitedName));
  return omitIfEmpty([...new Set(dependencies.map(formatAwaitedName))].filter((name) => !required.has(name)));
}

/** Returns the name of another pod, of a container in the same pod, or `pod/container` for one that completes in another pod. */
function formatAwaitedName({ pod, other, otherPod, state }: Dependency): string {
  const container = toKubernetesName(other.key);
  if (otherPod === pod) return container;
  return state === "completed" && other !== otherPod.main ? `${otherPod.name}/${container}` : otherPod.name;
}

function addContainerWaits(service: Value, pod: DraftPod, own: readonly Dependency[], conversion: Conversion): void {
  const inPod = own.filter((each) => each.service === service && each.otherPod === pod);
  const startsAfter = Object.fromEntries(inPod.map((each) => [formatAwaitedName(each), each.state]));
  pod.addToLifecycle(service, {
    networkOwner: pod.mainName,
    startsAfter: omitIfEmpty(startsAfter),
    optional: listOptionalNames(inPod),
  });
  conversion.noteChange(
    service,
    `${service.key} now waits for ${pod.main.key}, whose network it shares, and is restarted when ${pod.main.key} ends`,
  );
}
