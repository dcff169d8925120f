/** The state of a pod in the engine, read from the labels that the agent has put on its containers. */
import type { Pod } from "#api/kinds/pod.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { msBetween } from "#lib/dates.ts";
import type { RuntimeContainer } from "../ports/runtime.ts";

/** These labels record what the agent has started. A restarted agent reads the state from them. */
export const label = {
  uid: "bramble.io/pod-uid",
  namespace: "bramble.io/pod-namespace",
  pod: "bramble.io/pod-name",
  /** The pod's `creationTimestamp`. */
  created: "bramble.io/pod-created",
  /** The pod's workload, such as `deployments/web`; absent if it has none. */
  workload: "bramble.io/workload",
  /** The hash of the pod's template; absent if its workload has no revisions. */
  version: "bramble.io/pod-version",
  role: "bramble.io/role",
  container: "bramble.io/container",
  image: "bramble.io/image",
  /** Absent for an image that was loaded into the engine by hand. */
  imageDigest: "bramble.io/image-digest",
  attempt: "bramble.io/attempt",
  backoffLevel: "bramble.io/backoff-level",
  sandbox: "bramble.io/sandbox",
  address: "bramble.io/pod-ip",
  graceSeconds: "bramble.io/grace-seconds",
  bootId: "bramble.io/boot-id",
  boardRestarts: "bramble.io/board-restarts",
  limits: "bramble.io/limits",
  group: "bramble.io/group",
  /** On a sandbox: the shim that it shares with its containers. */
  shim: "bramble.io/shim",
  /** On a container in another pod's network: the id of the sandbox that it has joined. */
  networkSandbox: "bramble.io/network-sandbox",
  /** On a lasting container: the attempt that created it, and a hash of the settings that a later run cannot change. */
  firstAttempt: "bramble.io/first-attempt",
  settings: "bramble.io/settings-hash",
  /** On a lasting container: why its predecessor could not be started again. */
  replacedBecause: "bramble.io/replaced-because",
} as const;

/** Returns the pod's workload, such as `deployments/web`; undefined if it has none. */
export function workloadOf(pod: Pod): string | undefined {
  const owner = podOwner(pod);
  return owner && `${owner.resource}/${owner.name}`;
}

export type ContainerRole = "sandbox" | "init" | "app" | "ephemeral";

export interface PodContainer extends RuntimeContainer {
  readonly role: ContainerRole;
  /** The container's name in the pod; empty for the sandbox. */
  readonly name: string;
  /** The image that the pod specified when this container was created. */
  readonly image: string;
  /** Number of earlier containers with this name: the `restartCount` in the status. */
  readonly attempt: number;
  /** How many times in a row the container had ended early before this start; see `restartDelayMs`. */
  readonly backoffLevel: number;
  /** The id of the sandbox to which the container belongs; empty for the sandbox itself. */
  readonly sandboxId: string;
  /** The pod's address, only on the sandbox; undefined on the host network. */
  readonly address: string | undefined;
  readonly graceSeconds: number;
  /** The boot id at the container's creation; empty if its labels lack that. */
  readonly bootId: string;
  /** The container's CPU and memory settings at its creation; empty if its labels lack that. */
  readonly limits: string;
  /** How many earlier attempts were ended by a restart of the board. */
  readonly boardRestarts: number;
  /** The monotonic time since `startedAtMs`. A pod's worker measures it; a command has only the dates. */
  readonly startedAgoMs?: number;
  /** The same for `finishedAtMs`. */
  readonly finishedAgoMs?: number;
  /** A user's order has ended this run, so its end is no crash. */
  readonly wasStopped?: boolean;
}

export interface ObservedPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly workload?: string | undefined;
  /** Newest first. */
  readonly sandboxes: readonly PodContainer[];
  /** The pod's containers, sorted by attempt, highest first. */
  readonly containers: readonly PodContainer[];
}

/** Groups an engine's containers by pod. Containers without Bramble's labels are omitted. */
export function observePods(containers: readonly RuntimeContainer[]): ReadonlyMap<string, ObservedPod> {
  const byUid = Map.groupBy(containers, ({ labels }) => labels[label.uid] ?? "");
  byUid.delete("");
  return new Map(Array.from(byUid, ([uid, members]) => [uid, observePod(uid, members)]));
}

/** The state of the pod `uid`, to which all `containers` must belong. */
export function observePod(uid: string, containers: readonly RuntimeContainer[]): ObservedPod {
  const labels = containers[0]?.labels ?? {};
  const members = containers.map(toPodContainer).filter((member) => member !== undefined);
  return {
    uid,
    namespace: labels[label.namespace] ?? "",
    name: labels[label.pod] ?? "",
    workload: labels[label.workload],
    sandboxes: members.filter(({ role }) => role === "sandbox").sort((a, b) => msBetween(a.createdAtMs, b.createdAtMs)),
    containers: members.filter(({ role }) => role !== "sandbox").sort((a, b) => b.attempt - a.attempt),
  };
}

const roles: readonly ContainerRole[] = ["sandbox", "init", "app", "ephemeral"];

function toPodContainer(container: RuntimeContainer): PodContainer | undefined {
  const { labels } = container;
  const role = roles.find((known) => known === labels[label.role]);
  if (role === undefined) return undefined;
  return {
    ...container,
    role,
    name: labels[label.container] ?? "",
    image: labels[label.image] ?? "",
    attempt: parseCount(labels[label.attempt]),
    backoffLevel: parseCount(labels[label.backoffLevel]),
    sandboxId: labels[label.sandbox] ?? "",
    address: labels[label.address],
    graceSeconds: parseCount(labels[label.graceSeconds]),
    bootId: labels[label.bootId] ?? "",
    limits: labels[label.limits] ?? "",
    boardRestarts: parseCount(labels[label.boardRestarts]),
  };
}

function parseCount(text: string | undefined): number {
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : 0;
}

/** The newest container with that name, in any sandbox. */
export function findLatestContainer(
  observed: ObservedPod,
  role: ContainerRole,
  name: string,
): PodContainer | undefined {
  return observed.containers.find((container) => container.role === role && container.name === name);
}
