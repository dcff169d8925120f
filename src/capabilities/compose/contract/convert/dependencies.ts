/** `depends_on`: the order of starts among pods, and among the containers of one pod. */

import { startsAfterAnnotation } from "../annotations.ts";
import type { DependencyState } from "../lifecycle.ts";
import type { Value } from "../value.ts";
import { omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { isOnBoardsOf } from "./siblings.ts";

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
export function addWaits(pod: DraftPod, own: readonly Dependency[]): string[] | undefined {
  const waits = new Map<string, DependencyState>();
  for (const dependency of own.filter(isBetweenPods)) {
    const name = formatAwaitedName(dependency);
    if (dependency.state !== "started" || !waits.has(name)) waits.set(name, dependency.state);
  }
  for (const [name, state] of waits) pod.addToAnnotation(startsAfterAnnotation, `${name}=${state}`);
  for (const service of pod.services) addContainerWaits(service, pod, own);
  return listOptionalNames(own.filter(isBetweenPods), formatAwaitedName);
}

function listOptionalNames(
  dependencies: readonly Dependency[],
  format: (each: Dependency) => string,
): string[] | undefined {
  const required = new Set(dependencies.filter(({ isRequired }) => isRequired).map(format));
  return omitIfEmpty([...new Set(dependencies.map(format))].filter((name) => !required.has(name)));
}

/** Returns the name of the other pod, or `pod/container` for a container that completes while its pod goes on. */
function formatAwaitedName(dependency: Dependency): string {
  const { other, otherPod, state } = dependency;
  const isJob = other === otherPod.main && !otherPod.isGlobal;
  return state === "completed" && !isJob ? formatAwaitedContainer(dependency) : otherPod.name;
}

function formatAwaitedContainer({ pod, other, otherPod }: Dependency): string {
  const container = toKubernetesName(other.key);
  return otherPod === pod ? container : `${otherPod.name}/${container}`;
}

/** Adds the waits that the board obeys: for the containers of the same pod, and for its own copies of global services. */
function addContainerWaits(service: Value, pod: DraftPod, own: readonly Dependency[]): void {
  const isMain = service === pod.main;
  const isOnBoard = ({ otherPod }: Dependency) => (otherPod === pod ? !isMain : isOnBoardsOf(otherPod, pod));
  const onBoard = own.filter((each) => each.service === service && isOnBoard(each));
  const startsAfter = Object.fromEntries(onBoard.map((each) => [formatAwaitedContainer(each), each.state]));
  pod.addToLifecycle(service, {
    networkOwner: isMain ? undefined : pod.mainName,
    startsAfter: omitIfEmpty(startsAfter),
    optional: listOptionalNames(onBoard, formatAwaitedContainer),
  });
}
