/** A *group* is the board's pods of one Project, or else of one DaemonSet. It takes its turn, and goes back, as a whole. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { serviceOfPod } from "../contract/projects/board-copies.ts";
import { copyMark } from "../contract/projects/membership.ts";
import type { SavedSet, Sets } from "./saved-sets.ts";

export interface Group {
  readonly key: string;
  /** Its pods in the slice. */
  readonly pods: readonly Pod[];
  /** Its good pods, one for each service. */
  readonly saved: readonly SavedSet[];
}

export function projectOfPod({ metadata }: Pod): string | undefined {
  return metadata.labels?.[podProjectLabel];
}

/** Returns the pod, and the other ones of its Project. */
export function withSiblings(pod: Pod, all: { values(): IteratorObject<Pod> }): readonly Pod[] {
  const project = projectOfPod(pod);
  const isSibling = (other: Pod) =>
    other !== pod && other.metadata.namespace === pod.metadata.namespace && projectOfPod(other) === project;
  return project === undefined ? [pod] : [pod, ...all.values().filter(isSibling)];
}

/** `pods` and `sets` are by DaemonSet. A good pod follows the pods of its DaemonSet into the Project that adopts them. */
export function listGroups(pods: ReadonlyMap<string | undefined, readonly Pod[]>, sets: Sets): Group[] {
  const services = Array.from(new Set([...pods.keys(), ...sets.keys()])).flatMap((name) => {
    if (name === undefined) return [];
    const set = sets.get(name);
    const own = pods.get(name) ?? [];
    const project = own.length === 0 ? set && projectOfPod(set.good.pod) : own.map(projectOfPod).find(Boolean);
    const key = project === undefined ? name : `${name.split("/")[0]}/projects/${project}`;
    return { key, pods: own, saved: set === undefined ? [] : [withProject(set, project)] };
  });
  return Array.from(
    Map.groupBy(services, ({ key }) => key),
    ([key, members]) => ({
      key,
      pods: members.flatMap(({ pods }) => pods),
      saved: members.flatMap(({ saved }) => saved),
    }),
  );
}

function withProject(set: SavedSet, project: string | undefined): SavedSet {
  const { pod } = set.good;
  if (projectOfPod(pod) === project) return set;
  const { [podProjectLabel]: _, ...others } = pod.metadata.labels ?? {};
  const labels = project === undefined ? others : { ...others, [podProjectLabel]: project };
  return { ...set, good: { ...set.good, pod: { ...pod, metadata: { ...pod.metadata, labels } } } };
}

export function findSaved(saved: readonly SavedSet[], service: string): SavedSet | undefined {
  return saved.find(({ good }) => serviceOfPod(good.pod) === service);
}

export function isSameVersion(one: Pod, other: Pod): boolean {
  return controllerOf(one)?.uid === controllerOf(other)?.uid && versionOfPod(one) === versionOfPod(other);
}

/** Whether the pod has no place among the good ones. Good pods from before their Project do not show which services it had. */
export function isChanged(pod: Pod, saved: readonly SavedSet[]): boolean {
  const own = findSaved(saved, serviceOfPod(pod));
  if (own !== undefined) return !isSameVersion(pod, own.good.pod);
  return saved.some(({ good }) => copyMark.read(good.pod).value !== undefined);
}

/** Lists the services that belong beside these pods, and have none. In the middle of a turn, those of both revisions count. */
export function listAbsentServices(pods: readonly Pod[]): string[] {
  const listed = new Set(pods.flatMap((pod) => copyMark.read(pod).value?.services ?? []));
  return [...listed.difference(new Set(pods.map(serviceOfPod)))];
}
