/** Joins the containers in the engine with the stored specifications, and summarizes each pod. Pure. */
import { findLatestContainer, type ObservedPod, observePod, observePods } from "#agent/pod/observed-pod.ts";
import { hasFailed, hasFinished } from "#agent/pod/progress.ts";
import { restartAtMs, restartPolicyOf, shouldRestart } from "#agent/pod/restart.ts";
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { containersOf, isTerminating, sidecarsOf } from "#api/kinds/pod-state.ts";
import type { LocalPod } from "#cli/local/local-pods.ts";
import { kernelMs, msBetween } from "#lib/dates.ts";

export interface BoardPod {
  readonly pod: Pod;
  /** False if `pod` was built only from the containers' labels. */
  readonly isStored: boolean;
  readonly observed: ObservedPod;
}

/** Combines an observed pod with its stored specification, if there is one. */
export function boardPod(observed: ObservedPod, stored: readonly Pod[]): BoardPod {
  const pod = stored.find(({ metadata }) => metadata.uid === observed.uid);
  return { pod: pod ?? podFromLabels(observed), isStored: pod !== undefined, observed };
}

/** All pods that are stored or have containers, in the order of `LocalPods.list`. */
export function listPods(containers: readonly RuntimeContainer[], stored: readonly Pod[], nowMs: number): LocalPod[] {
  const observed = observePods(containers);
  const uids = new Set([...observed.keys(), ...stored.flatMap(({ metadata }) => metadata.uid ?? [])]);
  const pods = Array.from(uids, (uid) =>
    summarizePod(boardPod(observed.get(uid) ?? observePod(uid, []), stored), nowMs),
  );
  return pods.sort(
    (a, b) =>
      compareText(a.namespace, b.namespace) || compareText(a.name, b.name) || compareText(b.createdAt, a.createdAt),
  );
}

function compareText(one = "", other = ""): number {
  return Number(one > other) - Number(one < other);
}

function podFromLabels({ uid, namespace, name, containers, sandboxes }: ObservedPod): Pod {
  const oldestFirst = containers.toSorted((a, b) => msBetween(b.createdAtMs, a.createdAtMs));
  const withRole = (role: string) => {
    const images = new Map(oldestFirst.filter((one) => one.role === role).map((one) => [one.name, one.image]));
    return Array.from(images, ([container, image]) => ({ name: container, image }));
  };
  return podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { uid, namespace, name },
    spec: {
      initContainers: withRole("init"),
      containers: withRole("app"),
      terminationGracePeriodSeconds: (containers[0] ?? sandboxes[0])?.graceSeconds,
    },
  });
}

function summarizePod(board: BoardPod, nowMs: number): LocalPod {
  const { pod, isStored, observed } = board;
  const { namespace = "default", name, labels = {}, annotations, creationTimestamp } = pod.metadata;
  const newest = (container: { name: string }) => observed.containers.find((one) => one.name === container.name);
  const lasting = [...sidecarsOf(pod), ...pod.spec.containers];
  const times = [...observed.sandboxes, ...observed.containers].map(({ createdAtMs }) => kernelMs(createdAtMs));
  return {
    uid: observed.uid,
    namespace,
    name,
    status: localPodStatus(board, nowMs),
    running: lasting.filter((container) => newest(container)?.state === "running").length,
    desired: lasting.length,
    restarts: containersOf(pod).reduce((sum, container) => sum + (newest(container)?.attempt ?? 0), 0),
    createdAt: creationTimestamp ?? (times.length > 0 ? new Date(Math.min(...times)).toISOString() : undefined),
    address: observed.sandboxes.find(({ state }) => state === "running")?.address,
    labels: isStored ? labels : undefined,
    containers: containersOf(pod).map((container) => container.name),
    defaultContainer: annotations?.["kubectl.kubernetes.io/default-container"] ?? pod.spec.containers[0]?.name ?? "",
  };
}

/** Returns the pod's status as kubectl names it, or `Stopped` if a container's restart is overdue. */
export function localPodStatus({ pod, observed }: BoardPod, nowMs: number): string {
  if (isTerminating(pod)) return "Terminating";
  if (pod.spec.containers.length === 0) return "Pending";
  if (pod.status.phase === "Failed") return pod.status.reason ?? "Error";
  if (hasFinished(pod, observed)) return hasFailed(pod, observed) ? "Error" : "Completed";
  const apps = pod.spec.containers.map(({ name }) => findLatestContainer(observed, "app", name));
  const hasBegun = apps.some((container) => container !== undefined);
  const waiting = containersOf(pod).flatMap((spec) => {
    const newest = observed.containers.find(({ name }) => name === spec.name);
    return newest?.state === "exited" && shouldRestart(restartPolicyOf(pod, spec, newest.role), newest) ? [newest] : [];
  });
  if (waiting.some((container) => restartAtMs(container, nowMs) > nowMs))
    return hasBegun ? "CrashLoopBackOff" : "Init:CrashLoopBackOff";
  if (waiting.length > 0) return "Stopped";
  if (!hasBegun) return observed.containers.some(({ state }) => state === "running") ? "Init" : "Pending";
  return apps.every((container) => container !== undefined && container.state !== "created") ? "Running" : "Pending";
}
