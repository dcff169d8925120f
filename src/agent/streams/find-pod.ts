/** Finds the pod of a stream in this board's slice, and its containers in the engine. */
import { boardUidOf } from "#api/kinds/mirror-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { label, type ObservedPod, observePod, type PodContainer } from "../pod/observed-pod.ts";
import { restartPolicyOf, shouldRestart } from "../pod/restart.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

export interface PodName {
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
}

/** Finds a pod in the slice. Throws `StreamRefusal` if it is on another board, or another pod now has its name. */
export function findPod({ slice, node }: StreamContext, { namespace, pod: name, uid }: PodName): Pod {
  const { pods, mirrorPods } = slice();
  const mirror = mirrorPods.find(({ metadata }) => metadata.uid === uid);
  const pod = pods.get(mirror === undefined ? uid : boardUidOf(mirror));
  if (pod === undefined || pod.metadata.name !== name || pod.metadata.namespace !== namespace) {
    throw new StreamRefusal("NotFound", `pod ${namespace}/${name} (${uid}) is not on board ${node}`);
  }
  return pod;
}

export async function observePodInEngine(
  { runtime }: StreamContext,
  { metadata: { uid = "" } }: Pod,
): Promise<ObservedPod> {
  return observePod(uid, await runtime.list(`${label.uid}=${uid}`));
}

/** The container for `exec` or `attach`. Throws `StreamRefusal` with a kubelet's message. */
export function findRunningContainer(pod: Pod, observed: ObservedPod, name: string): PodContainer {
  requireContainerName(pod, name);
  const found = observed.containers.find((container) => container.name === name);
  if (found?.state !== "running") throw new StreamRefusal("NotFound", `container not found ("${name}")`);
  return found;
}

/** The container whose log is requested. Throws `StreamRefusal`. A voter asks only for containers that have begun. */
export function findContainerForLog(pod: Pod, observed: ObservedPod, name: string, previous: boolean): PodContainer {
  requireContainerName(pod, name);
  const begun = observed.containers.filter(({ name: its, state }) => its === name && state !== "created");
  const [newest, before] = begun;
  const found = previous && !(newest !== undefined && isBetweenRuns(pod, newest)) ? before : newest;
  if (found !== undefined) return found;
  throw new StreamRefusal(
    "BadRequest",
    previous
      ? `previous terminated container "${name}" in pod "${pod.metadata.name}" not found`
      : `container "${name}" in pod "${pod.metadata.name}" has no log: it was removed from the engine, as by \`docker system prune\``,
  );
}

/** Whether the container has ended and will be restarted. Kubernetes then treats it as the previous container. */
function isBetweenRuns(pod: Pod, container: PodContainer): boolean {
  const { role, name, state } = container;
  const specs = role === "init" ? (pod.spec.initContainers ?? []) : pod.spec.containers;
  const spec = specs.find((each) => each.name === name);
  if (state !== "exited" || spec === undefined || role === "sandbox") return false;
  return shouldRestart(restartPolicyOf(pod, spec, role), container);
}

function requireContainerName(pod: Pod, name: string): void {
  if (containersOf(pod).some((container) => container.name === name)) return;
  throw new StreamRefusal("BadRequest", `container ${name} is not valid for pod ${pod.metadata.name}`);
}
