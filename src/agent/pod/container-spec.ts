/** Converts a pod's containers into container specs for the engine. Pure. */

import type { Container } from "#api/kinds/container.ts";
import { runtimeHandlerAnnotation } from "#api/kinds/node/runtime-class.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { ownValue } from "#lib/own-value.ts";
import { pauseImage } from "../pause-image/pause-name.ts";
import type { RuntimeContainerSpec, RuntimeDevice, RuntimeMount } from "../ports/runtime.ts";
import { containerLimits, cpuSharesMin, limitsText, podLimits, sandboxOomScoreAdjust } from "./container-limits.ts";
import { containerSecurity, podSysctls, userOf } from "./container-security.ts";
import { expandVariables } from "./expand.ts";
import type { FoundImage } from "./image.ts";
import { type ContainerRole, label, type PodContainer, workloadOf } from "./observed-pod.ts";
import { podHostname } from "./pod-files.ts";

/**
 * The container that holds the pod's namespaces. `attempt` makes the names of a lost sandbox and its successor
 * different.
 */
export function sandboxSpec(pod: Pod, address: string | undefined, attempt: number): RuntimeContainerSpec {
  const { hostNetwork, hostIPC, hostPID, shareProcessNamespace, terminationGracePeriodSeconds } = pod.spec;
  const sysctls = podSysctls(pod);
  const isVisible = shareProcessNamespace === true || hostPID === true;
  const name = engineContainerName(pod, "sandbox", attempt);
  return {
    name,
    image: pauseImage,
    labels: {
      ...podLabels(pod, "sandbox"),
      [label.attempt]: `${attempt}`,
      [label.shim]: name,
      ...(address !== undefined && { [label.address]: address }),
    },
    command: undefined,
    args: undefined,
    env: [],
    workingDir: undefined,
    user: undefined,
    hostname: hostNetwork === true ? undefined : podHostname(pod),
    stdin: false,
    stdinOnce: false,
    tty: false,
    network: hostNetwork === true ? "host" : "own",
    ipc: hostIPC === true ? "host" : "own",
    pid: hostPID === true ? "host" : "own",
    mounts: [],
    // The sandbox ignores all signals except SIGKILL. Its end kills other containers only in a shared PID namespace.
    stopSeconds: shareProcessNamespace === true ? terminationGracePeriodSeconds : 0,
    ...(Object.keys(sysctls).length > 0 && { sysctls }),
    resources: { cpuShares: cpuSharesMin, oomScoreAdjust: sandboxOomScoreAdjust },
    shim: name,
    // Shared processes need a process 1, and the pod's cgroup is placed beside the sandbox's. The engine checks sysctls.
    mayBeBare: shareProcessNamespace !== true && podLimits(pod) === undefined && Object.keys(sysctls).length === 0,
    security: {
      privileged: false,
      readOnlyRootFilesystem: true,
      noNewPrivileges: true,
      capabilitiesAdd: [],
      capabilitiesDrop: ["ALL"],
      groups: [],
      // A seccomp filter costs a fifth of the sandbox's start time. It is not needed, because the sandbox only sleeps,
      // unless other containers can see its process and could take it over.
      ...(!isVisible && { seccomp: "unconfined" }),
    },
  };
}

/**
 * A container that never starts, from which the files of its image are read. The pod's labels let the next step remove it
 * if a power cut leaves it behind.
 */
export function imageHolderSpec(pod: Pod, volume: string, image: string): RuntimeContainerSpec {
  return {
    ...sandboxSpec(pod, undefined, 0),
    name: engineContainerName(pod, `volume-${volume}`, 0),
    image,
    // The label has a space, so it cannot match the name of a pod's container.
    labels: { ...podLabels(pod, "init"), [label.container]: `volume ${volume}` },
    command: ["none"],
    network: "own",
    ipc: "own",
    pid: "own",
    mayBeBare: false,
  };
}

export interface ContainerStart {
  readonly container: Container;
  readonly role: ContainerRole;
  readonly sandbox: PodContainer;
  readonly attempt: number;
  readonly backoffLevel: number;
  readonly boardRestarts: number;
  /** The id of the container whose PID namespace this container joins. */
  readonly targetId?: string;
}

/** Settings of a container that depend on the board. */
export interface ContainerContext {
  readonly variables: ReadonlyMap<string, string>;
  readonly mounts: readonly RuntimeMount[];
  readonly devices: readonly RuntimeDevice[];
  readonly image: Pick<FoundImage, "name" | "digest" | "user">;
  /** The profile that `localSeccompProfile` names, as JSON. */
  readonly seccompProfile: string | undefined;
  readonly boardMemoryBytes: number;
  /** The cgroup that limits the whole pod. */
  readonly group?: string | undefined;
  readonly bootId: string;
  readonly logFileBytesMax?: number | undefined;
  readonly additions?: readonly ContainerAdditions[];
}

/** An extension's additions to a container. */
export interface ContainerAdditions {
  readonly labels?: Readonly<Record<string, string>>;
  readonly devices?: readonly RuntimeDevice[];
  readonly groups?: readonly string[];
  /** Replaces the `USER` of the image. */
  readonly user?: string | undefined;
  /** Changes the finished spec, for settings that a pod has no fields for. */
  readonly changeSpec?: (spec: RuntimeContainerSpec) => RuntimeContainerSpec;
}

/** Converts one of the pod's own containers. Throws `StepError` if the security context cannot be applied. */
export function containerSpec(pod: Pod, start: ContainerStart, context: ContainerContext): RuntimeContainerSpec {
  const { variables, mounts, image, group, bootId, logFileBytesMax, additions = [] } = context;
  const { container, role, sandbox, attempt, backoffLevel, boardRestarts, targetId } = start;
  const { hostNetwork, hostIPC, hostPID, shareProcessNamespace } = pod.spec;
  const runtime = ownValue(pod.metadata.annotations, runtimeHandlerAnnotation);
  // Use the sandbox's containerd shim, which stays alive between starts. Any other shim exits with its last container,
  // and could kill the next one.
  const shim = sandbox.labels[label.shim];
  const inSandbox = { sandbox: sandbox.id };
  const ownProcesses = targetId === undefined ? "own" : { sandbox: targetId };
  const args = container.args?.map((argument) => expandVariables(argument, variables));
  const command = container.command?.map((argument) => expandVariables(argument, variables));
  const devices = [...context.devices, ...additions.flatMap((added) => added.devices ?? [])];
  const security = containerSecurity(pod, container, context.seccompProfile);
  const spec: RuntimeContainerSpec = {
    name: engineContainerName(pod, container.name, attempt),
    image: image.name,
    labels: {
      ...podLabels(pod, role),
      [label.container]: container.name,
      [label.image]: container.image ?? "",
      ...(image.digest !== undefined && { [label.imageDigest]: image.digest }),
      [label.attempt]: `${attempt}`,
      [label.backoffLevel]: `${backoffLevel}`,
      [label.sandbox]: sandbox.id,
      [label.bootId]: bootId,
      [label.limits]: limitsText(pod, container),
      ...(boardRestarts > 0 && { [label.boardRestarts]: `${boardRestarts}` }),
      ...(group !== undefined && { [label.group]: group }),
      ...Object.fromEntries(additions.flatMap(({ labels = {} }) => Object.entries(labels))),
    },
    command: command?.length === 0 ? undefined : command,
    args: args?.length === 0 ? undefined : args,
    env: Array.from(variables, ([name, value]) => `${name}=${value}`),
    workingDir: container.workingDir,
    user: userOf(pod, container, image.user, additions.find(({ user }) => user !== undefined)?.user),
    hostname: undefined,
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    network: hostNetwork === true ? "host" : inSandbox,
    ipc: hostIPC === true ? "host" : inSandbox,
    pid: hostPID === true ? "host" : shareProcessNamespace === true ? inSandbox : ownProcesses,
    mounts,
    ...(devices.length > 0 && { devices }),
    ...(logFileBytesMax !== undefined && { logFileBytesMax }),
    stopSeconds: pod.spec.terminationGracePeriodSeconds,
    ...(container.lifecycle?.stopSignal !== undefined && { stopSignal: container.lifecycle.stopSignal }),
    resources: containerLimits(pod, container, context.boardMemoryBytes),
    ...(runtime !== undefined && { runtime }),
    ...(group !== undefined && { group }),
    ...(shim !== undefined && { shim }),
    security: { ...security, groups: [...security.groups, ...additions.flatMap(({ groups = [] }) => groups)] },
  };
  return additions.reduce((changed, { changeSpec }) => changeSpec?.(changed) ?? changed, spec);
}

function podLabels(pod: Pod, role: ContainerRole): Record<string, string> {
  const workload = workloadOf(pod);
  const created = pod.metadata.creationTimestamp;
  const version = pod.metadata.labels?.[templateHashLabel] ?? pod.metadata.labels?.[hashLabel];
  return {
    [label.uid]: pod.metadata.uid ?? "",
    [label.namespace]: pod.metadata.namespace ?? "",
    [label.pod]: pod.metadata.name,
    ...(created !== undefined && { [label.created]: created }),
    ...(workload !== undefined && { [label.workload]: workload }),
    ...(version !== undefined && { [label.version]: version }),
    [label.role]: role,
    [label.graceSeconds]: `${pod.spec.terminationGracePeriodSeconds}`,
  };
}

/** Returns a container name that is readable in `docker ps`. The uid distinguishes pods with the same name. */
function engineContainerName(pod: Pod, part: string, attempt: number): string {
  const { namespace, name, uid } = pod.metadata;
  return `bramble_${namespace}_${name}_${part}_${uid}_${attempt}`;
}
