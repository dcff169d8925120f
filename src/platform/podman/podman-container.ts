/**
 * Translates between the agent's containers and Podman's. Uses Podman's native API: its Docker-compatible API joins the
 * fields of a mount with commas, and adds writable directories to read-only containers.
 */

import { constants } from "node:os";
import { dirname, join, resolve } from "node:path";
import { z } from "zod";
import type { RuntimeContainer, RuntimeContainerSpec, RuntimeDevice, RuntimeMount } from "#agent/ports/runtime.ts";
import { type KernelDate, kernelDate, laterOf } from "#lib/dates.ts";
import {
  containerSysctls,
  type EngineAbilities,
  logFileBytesMax,
  oomScoreOf,
  parseInspected,
  toLimits,
} from "../docker/docker-container.ts";
import { killedExitCode } from "../docker/oom-kills.ts";
import { conmonLimitFactor, logBytesLabel } from "./log-rotation.ts";
import { rawJson } from "./oci-runner.ts";
import { keepsInputAnnotation } from "./podman-files.ts";

/** A container or a bare sandbox, with the facts that other containers need to join it. */
export interface JoinedContainer extends RuntimeContainer {
  readonly hostname: string;
  /** The directory of the container's log and shared memory. */
  readonly directory: string;
  /** The directory with a file for each of its namespaces. */
  readonly namespaces: string;
}

export interface PodmanContainer extends JoinedContainer {
  /** The directory of the container's writable layer. */
  readonly layer: string | undefined;
  /** The time of the last end that Podman has recorded, as it writes it. */
  readonly recordedEnd: string;
}

export interface CreateContext extends EngineAbilities {
  /** The image's name in Podman. */
  readonly image: string;
  /** The running containers whose namespaces the new container joins, by id. */
  readonly joined: ReadonlyMap<string, JoinedContainer>;
  readonly boardHostname: string;
  /** A file with the profile of `security.seccomp`. */
  readonly seccompFile: string | undefined;
  /** Explicit rlimits, for a board on which Podman may not raise them as it does by default. */
  readonly processLimits: readonly { readonly type: string; readonly soft: number; readonly hard: number }[];
}

/** The first process of each joined container, by its id, as JSON; 0 if it is joined by a path without that number. */
export const joinsLabel = "bramble.io/joins";

/** A link to the namespaces of a container that others join. It outlasts a restart of the container, unlike its process id. */
export function namespacesLink({ directory }: JoinedContainer): string {
  return join(directory, "bramble-namespaces");
}

/** Files beside a container's log, for facts that Podman lacks. They are removed with the container. */
export const noteFiles = {
  /** Why a start failed, which Podman 4.3 does not record. */
  startError: "bramble-start-error",
  /** The `recordedEnd` at the last start, which Podman keeps until the next end. */
  earlierEnd: "bramble-earlier-end",
} as const;

/** The sysctls that Docker sets in each network namespace that it creates. */
const dockerSysctls = { "net.ipv4.ip_unprivileged_port_start": "0", "net.ipv4.ping_group_range": "0 2147483647" };

/** Disables the health check. Without a timeout (in nanoseconds), Podman 5 cannot update the container's limits. */
const noHealthCheck = { Test: ["NONE"], Timeout: 1e9, Retries: 1 };

export function joinedIds({ network, ipc, pid }: RuntimeContainerSpec): readonly string[] {
  return [...new Set([network, ipc, pid].flatMap((each) => (typeof each === "string" ? [] : [each.sandbox])))];
}

/**
 * Builds the body of `POST /libpod/containers/create`. Throws for features that Podman lacks. Namespaces are joined by
 * path. If they were joined by container id, Podman would start that container without its network, and refuse to
 * remove it before every container that has ever joined it.
 */
export function toSpecGenerator(spec: RuntimeContainerSpec, context: CreateContext): object {
  const { security } = spec;
  const joined = (namespace: RuntimeContainerSpec["network"]) =>
    typeof namespace === "string" ? undefined : context.joined.get(namespace.sandbox);
  const namespace = (which: RuntimeContainerSpec["network"], file: string, own: string) => {
    const other = joined(which);
    if (other !== undefined)
      return { nsmode: "path", value: join(other.pid === 0 ? other.namespaces : namespacesLink(other), file) };
    return { nsmode: which === "host" ? "host" : own };
  };
  const joins = Object.fromEntries(context.joined.keys().map((id) => [id, 0]));
  const isOnBoard = spec.network === "host";
  const logBytes = spec.logFileBytesMax ?? logFileBytesMax;
  return {
    name: spec.name,
    image: context.image,
    labels: {
      ...spec.labels,
      [logBytesLabel]: String(logBytes),
      ...(context.joined.size > 0 && { [joinsLabel]: JSON.stringify(joins) }),
    },
    entrypoint: spec.command,
    command: spec.args,
    env: Object.fromEntries(spec.env.map((entry) => entry.split(/=(.*)/s))),
    unsetenv: spec.unsetVariables,
    work_dir: spec.workingDir,
    create_working_dir: true,
    user: spec.user,
    hostname: spec.hostname ?? (isOnBoard ? context.boardHostname : joined(spec.network)?.hostname),
    stdin: spec.stdin,
    terminal: spec.tty,
    ...(spec.stdin && !spec.stdinOnce && { annotations: { [keepsInputAnnotation]: "true" } }),
    stop_timeout: spec.stopSeconds,
    stop_signal: spec.stopSignal === undefined ? undefined : signalNumber(spec.stopSignal),
    netns: namespace(spec.network, "net", "none"),
    ipcns: namespace(spec.ipc, "ipc", "shareable"),
    pidns: namespace(spec.pid, "pid", "private"),
    ...(spec.hostNamespaces?.includes("uts") && { utsns: { nsmode: "host" }, hostname: undefined }),
    ...(spec.hostNamespaces?.includes("cgroup") && { cgroupns: { nsmode: "host" } }),
    use_image_hosts: !isOnBoard,
    use_image_resolve_conf: !isOnBoard,
    sysctl: toSysctls(spec, context),
    mounts: withSharedMemory(spec, joined(spec.ipc)).map(toMount),
    devices: spec.devices?.map(toDevice),
    device_cgroup_rule: spec.deviceRules?.map(toDeviceRule),
    oci_runtime: spec.runtime,
    cgroup_parent: spec.group,
    // conmon stays in the service's group, so that it does not count towards the limits of a pod.
    cgroups_mode: "no-conmon",
    log_configuration: { driver: "k8s-file", size: conmonLimitFactor * logBytes },
    resource_limits: toResources(spec.resources),
    r_limits: toProcessLimits(spec, context),
    oom_score_adj: oomScoreOf(spec, context) ?? 0,
    privileged: security.privileged,
    read_only_filesystem: security.readOnlyRootFilesystem,
    no_new_privileges: security.noNewPrivileges,
    ...toCapabilities(security),
    groups: security.groups,
    seccomp_profile_path: context.seccompFile ?? security.seccomp,
    apparmor_profile: security.appArmor,
    ...(security.unmaskedProc === true && { unmask: ["ALL"] }),
    // Turns off defaults that Podman would add to the pod's settings.
    healthconfig: noHealthCheck,
    systemd: "false",
    sdnotifyMode: "ignore",
    httpproxy: false,
  };
}

export function toSysctls(spec: RuntimeContainerSpec, abilities: EngineAbilities): Record<string, string> {
  return { ...(spec.network === "own" && dockerSysctls), ...containerSysctls(spec, abilities) };
}

/** Converts CPU and memory resources to OCI runtime limits, for a new container or a running one. */
export function toResources(resources: RuntimeContainerSpec["resources"]): object {
  const {
    CpuPeriod: period,
    CpuQuota: quota,
    CpuShares: shares,
    Memory: limit,
    MemorySwap: swap,
  } = toLimits(resources);
  return {
    cpu: { period, quota, shares, cpus: resources.cpuset },
    ...(limit !== undefined && { memory: { limit, swap } }),
    ...(resources.pidsMax !== undefined && { pids: { limit: resources.pidsMax } }),
  };
}

/** The kernel's value for no limit, which is too large for a JavaScript number. */
const unlimited = rawJson("18446744073709551615");

function toProcessLimits({ ulimits = [] }: RuntimeContainerSpec, { processLimits }: CreateContext): object[] {
  const toLimit = (value: number) => (value < 0 ? unlimited : value);
  return [
    ...processLimits.filter(({ type }) => !ulimits.some(({ name }) => name === type)),
    ...ulimits.map(({ name, soft, hard }) => ({ type: name, soft: toLimit(soft), hard: toLimit(hard) })),
  ];
}

/** Converts a rule such as `c 189:* rwm`. An absent number matches all devices. */
function toDeviceRule(rule: string): object {
  const [type, major, minor, access] = rule.split(/[ :]/);
  const toNumber = (text: string | undefined) => (text === "*" ? undefined : Number(text));
  return { allow: true, type, major: toNumber(major), minor: toNumber(minor), access };
}

/** Converts capabilities. One that is both added and dropped is added, as in Docker; Podman would refuse it. */
function toCapabilities({ capabilitiesAdd, capabilitiesDrop }: RuntimeContainerSpec["security"]) {
  const plain = (name: string) => name.toUpperCase().replace(/^CAP_/, "");
  const added = capabilitiesAdd.map(plain);
  return { cap_add: added, cap_drop: capabilitiesDrop.map(plain).filter((name) => !added.includes(name)) };
}

function withSharedMemory(
  { mounts, ipc, security }: RuntimeContainerSpec,
  owner: JoinedContainer | undefined,
): readonly RuntimeMount[] {
  const target = "/dev/shm";
  if (mounts.some((mount) => resolve(mount.target) === target)) return mounts;
  if (owner !== undefined) return [...mounts, { source: join(owner.directory, "shm"), target, readOnly: false }];
  // Podman mounts the board's shared memory by itself, but read-only if the root is.
  const needsBoardMemory = ipc === "host" && security.readOnlyRootFilesystem;
  return needsBoardMemory ? [...mounts, { source: target, target, readOnly: false }] : mounts;
}

function toMount({ source, target, readOnly, readOnlyBelow, propagation }: RuntimeMount): object {
  if (readOnly && readOnlyBelow === "always")
    throw new Error(
      `Podman cannot make the mounts below ${target} read-only: set recursiveReadOnly to IfPossible, or use a board with Docker 25 or newer`,
    );
  const spread = propagation === undefined ? "rprivate" : propagation === "both" ? "rshared" : "rslave";
  return { type: "bind", source, destination: target, options: ["rbind", readOnly ? "ro" : "rw", spread] };
}

function toDevice({ source, target, readOnly }: RuntimeDevice): object {
  const path = [source, target].find((each) => each.includes(":"));
  if (path !== undefined)
    throw new Error(
      `Podman cannot pass on the device ${path}, because its path has a colon: choose a path without one`,
    );
  return { path: `${source}:${target}:${readOnly ? "r" : "rwm"}` };
}

/** The signal numbers that the C library uses. */
const realTimeSignals = { SIGRTMIN: 34, SIGRTMAX: 64 };

/** Converts a signal name such as `SIGINT` or `SIGRTMIN+3` to its number. */
function signalNumber(name: string): number {
  const [, base = "", offset = "0"] = /^([A-Z0-9]+)([+-]\d+)?$/.exec(name) ?? [];
  const numbers: Readonly<Record<string, number>> = { ...constants.signals, ...realTimeSignals, SIGCLD: 17 };
  const number = numbers[base];
  if (number === undefined) throw new Error(`there is no signal ${name}: correct the container's stopSignal`);
  return number + Number(offset);
}

const inspected = z.looseObject({
  State: z.looseObject({
    Status: z.string(),
    Running: z.boolean(),
    Error: z.string().default(""),
    FinishedAt: z.string().default(""),
  }),
  LogPath: z.string(),
  Config: z.looseObject({ Hostname: z.string().catch("") }),
  GraphDriver: z
    .object({ Data: z.object({ UpperDir: z.string() }) })
    .optional()
    .catch(undefined),
});

/** The exit code that Docker reports for a container that was running when its board lost power. */
const interruptedExitCode = 255;

/**
 * Parses Podman's answer to `GET /containers/<id>/json`. `readNote` returns the text of one of `noteFiles`, or an empty
 * one. `bootMs` is when the board started.
 */
export function parsePodmanContainer(
  answer: unknown,
  readNote: (path: string) => string,
  bootMs: KernelDate,
): PodmanContainer {
  const found = inspected.parse(answer);
  const { Status: status, Running: isRunning, Error: recorded } = found.State;
  const directory = dirname(found.LogPath);
  const isNew = ["created", "configured", "initialized"].includes(status);
  const State = {
    ...found.State,
    Status: isNew ? "created" : status,
    Running: isRunning || status === "stopping",
    Error: recorded || (isNew ? readNote(join(directory, noteFiles.startError)) : ""),
  };
  const earlierEnd = readNote(join(directory, noteFiles.earlierEnd));
  const parsed = parseInspected({ ...found, State });
  const container =
    earlierEnd === "" ? parsed : withoutEarlierEnd(parsed, earlierEnd === found.State.FinishedAt && !State.Running);
  return {
    ...container,
    ...correctExitState(container, bootMs),
    ...(container.startedAtMs !== undefined && { logFile: found.LogPath }),
    hostname: found.Config.Hostname,
    directory,
    namespaces: `/proc/${container.pid}/ns`,
    layer: found.GraphDriver?.Data.UpperDir,
    recordedEnd: found.State.FinishedAt,
  };
}

/** Drops what Podman still shows of a container's earlier run: an OOM kill, and its end if a power cut has ended this run. */
function withoutEarlierEnd(container: RuntimeContainer, isInterrupted: boolean): RuntimeContainer {
  const outOfMemory = container.outOfMemory && container.exitCode === killedExitCode && !isInterrupted;
  return { ...container, outOfMemory, ...(isInterrupted && { finishedAtMs: undefined }) };
}

/** Corrects the state after a power cut: Podman 4 shows an interrupted container as new, Podman 5 as successful. */
function correctExitState(container: RuntimeContainer, bootMs: KernelDate): Partial<RuntimeContainer> {
  const { state, startedAtMs, finishedAtMs, error } = container;
  if (state === "running") return {};
  // A container that could not start gets the exit code 126 or 127, as in a shell and in Docker.
  if (startedAtMs === undefined)
    return state === "exited" ? { exitCode: /permission denied/i.test(error) ? 126 : 127 } : {};
  // The finish time comes from a coarser clock (a file's timestamp), so it may lie before the start.
  if (finishedAtMs !== undefined) return { state: "exited", finishedAtMs: laterOf(startedAtMs, finishedAtMs) };
  return interruptedState(container, bootMs);
}

/** The state of a container whose end was not recorded. */
export function interruptedState(
  { startedAtMs = kernelDate(0) }: RuntimeContainer,
  bootMs: KernelDate,
): Partial<RuntimeContainer> {
  return { state: "exited", exitCode: interruptedExitCode, finishedAtMs: laterOf(startedAtMs, bootMs) };
}
