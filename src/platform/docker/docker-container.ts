/** Translates between the agent's containers and the Engine API's. */
import type { ContainerCreateOptions, MountSettings } from "dockerode";
import { z } from "zod";
import type { RuntimeContainer, RuntimeContainerSpec, RuntimeMount } from "#agent/ports/runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";

/**
 * Logs are kept small, so that a noisy container does not wear out an SD card. JSON is the engine's only format that
 * log collectors read. Rotated files are not compressed, because they are deleted soon.
 */
const logDriver = "json-file";
const logLimits = { "max-file": "2", compress: "false" };
export const logFileBytesMax = lifetimes.containerLog.fileBytes;

/** Pods have IPv4 addresses. Without this, any machine on the bridge could assign IPv6 addresses to them. */
const ipv4Only = { "net.ipv6.conf.default.disable_ipv6": "1" };

/** The CPU quota period: 100 ms, the kernel's default. */
const cpuPeriodUs = 100_000;
/** The smallest CPU quota and memory limit that the engine accepts. */
const cpuQuotaUsMin = 1_000;
const memoryBytesMin = 6 * 1024 * 1024;

/** The features of this board that the container engine can use. */
export interface EngineAbilities {
  /** Whether the engine may set `OomScoreAdj` below 0. */
  readonly isProtective: boolean;
  readonly hasIpv6: boolean;
}

export function toCreateOptions(spec: RuntimeContainerSpec, abilities: EngineAbilities): ContainerCreateOptions {
  const { resources, security } = spec;
  const hasOwnNetwork = spec.network === "own";
  const oomScore = oomScoreOf(spec, abilities);
  return {
    name: spec.name,
    Image: spec.image,
    Labels: { ...spec.labels },
    ...(spec.command !== undefined && { Entrypoint: [...spec.command] }),
    ...(spec.args !== undefined && { Cmd: [...spec.args] }),
    // A name without a value removes the image's variable.
    Env: [...(spec.unsetVariables ?? []), ...spec.env],
    ...(spec.workingDir !== undefined && { WorkingDir: spec.workingDir }),
    ...(spec.user !== undefined && { User: spec.user }),
    ...(spec.hostname !== undefined && { Hostname: spec.hostname }),
    OpenStdin: spec.stdin,
    StdinOnce: spec.stdinOnce,
    Tty: spec.tty,
    // Disable the image's health check: pods have probes, and each check would write to the disk.
    Healthcheck: { Test: ["NONE"] },
    ...(spec.stopSeconds !== undefined && { StopTimeout: spec.stopSeconds }),
    ...(spec.stopSignal !== undefined && { StopSignal: spec.stopSignal }),
    // Bramble sets up the network. The engine would start two helper processes just to create an empty one.
    ...(hasOwnNetwork && { NetworkDisabled: true }),
    HostConfig: {
      NetworkMode: namespaceMode(spec.network, "none"),
      IpcMode: namespaceMode(spec.ipc, "shareable"),
      PidMode: namespaceMode(spec.pid, ""),
      Mounts: spec.mounts.map(toMount),
      ...(spec.devices !== undefined && {
        Devices: spec.devices.map(({ source, target, readOnly }) => ({
          PathOnHost: source,
          PathInContainer: target,
          CgroupPermissions: readOnly ? "r" : "rwm",
        })),
      }),
      ...toEngineSettings(spec),
      Sysctls: containerSysctls(spec, abilities),
      ...(spec.runtime !== undefined && { Runtime: spec.runtime }),
      ...(spec.group !== undefined && { CgroupParent: spec.group }),
      // Docker before version 24 ignores this annotation.
      ...(spec.shim !== undefined && { Annotations: { "io.containerd.runc.v2.group": spec.shim } }),
      // The agent restarts containers itself: the engine would start them before their sandbox exists.
      RestartPolicy: { Name: "no" },
      LogConfig: {
        Type: logDriver,
        Config: { ...logLimits, "max-size": `${spec.logFileBytesMax ?? logFileBytesMax}` },
      },
      ...toLimits(resources),
      ...(oomScore !== undefined && { OomScoreAdj: oomScore }),
      Privileged: security.privileged,
      ReadonlyRootfs: security.readOnlyRootFilesystem,
      CapAdd: [...security.capabilitiesAdd],
      CapDrop: [...security.capabilitiesDrop],
      GroupAdd: [...security.groups],
      SecurityOpt: securityOptions(security),
      ...(security.unmaskedProc === true && { MaskedPaths: [], ReadonlyPaths: [] }),
    },
  };
}

function toEngineSettings({ ulimits, deviceRules, hostNamespaces = [], resources }: RuntimeContainerSpec) {
  return {
    ...(ulimits && { Ulimits: ulimits.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard })) }),
    ...(deviceRules && { DeviceCgroupRules: [...deviceRules] }),
    ...(resources.pidsMax !== undefined && { PidsLimit: resources.pidsMax }),
    ...(resources.cpuset !== undefined && { CpusetCpus: resources.cpuset }),
    ...(hostNamespaces.includes("uts") && { UTSMode: "host" }),
    ...(hostNamespaces.includes("cgroup") && { CgroupnsMode: "host" }),
  };
}

export function containerSysctls(spec: RuntimeContainerSpec, { hasIpv6 }: EngineAbilities): Record<string, string> {
  return { ...(spec.network === "own" && hasIpv6 && ipv4Only), ...spec.sysctls };
}

export function oomScoreOf({ resources }: RuntimeContainerSpec, { isProtective }: EngineAbilities): number | undefined {
  const { oomScoreAdjust: score } = resources;
  return score === undefined || isProtective ? score : Math.max(0, score);
}

/** A mount's bind options. This dockerode type lacks the empty propagation mode, which the engine accepts. */
type BindOptions = NonNullable<MountSettings["BindOptions"]>;

/** Converts CPU and memory resources to the engine's limits, for a new container or a running one. */
export function toLimits({
  cpuMilli,
  cpuShares,
  memoryBytes,
  memoryAndSwapBytes = 0,
}: RuntimeContainerSpec["resources"]) {
  return {
    // Uses a quota, because the engine refuses a `NanoCpus` above the board's number of CPUs.
    ...(cpuMilli !== undefined && {
      CpuPeriod: cpuPeriodUs,
      CpuQuota: Math.max(cpuQuotaUsMin, (cpuMilli * cpuPeriodUs) / 1000),
    }),
    ...(cpuShares !== undefined && { CpuShares: cpuShares }),
    ...(memoryBytes !== undefined && {
      Memory: Math.max(memoryBytesMin, memoryBytes),
      MemorySwap: memoryAndSwapBytes < 0 ? -1 : Math.max(memoryBytesMin, memoryBytes, memoryAndSwapBytes),
    }),
  };
}

function toMount({ source, target, readOnly, readOnlyBelow, propagation, image }: RuntimeMount): MountSettings {
  if (image !== undefined) {
    const { subPath } = image;
    const mount = { Type: "image", Source: source, Target: target, ReadOnly: true };
    // Cast, because dockerode's types do not include image mounts yet.
    return { ...mount, ...(subPath !== "" && { ImageOptions: { Subpath: subPath } }) } as unknown as MountSettings;
  }
  const options = {
    // Empty means private, unless the source contains the engine's own directory, as `/` does. The engine refuses
    // private mounts of those, because they would keep the file systems of removed containers.
    Propagation: propagation === undefined ? "" : propagation === "both" ? "rshared" : "rslave",
    // Docker before 25 ignores both options, and leaves mounts below `source` writable.
    ...(readOnly && readOnlyBelow === undefined && { ReadOnlyNonRecursive: true }),
    ...(readOnly && readOnlyBelow === "always" && { ReadOnlyForceRecursive: true }),
  } as const;
  return { Type: "bind", Source: source, Target: target, ReadOnly: readOnly, BindOptions: options as BindOptions };
}

function securityOptions({ noNewPrivileges, seccomp, appArmor }: RuntimeContainerSpec["security"]): string[] {
  return [
    ...(noNewPrivileges ? ["no-new-privileges"] : []),
    ...(seccomp === undefined ? [] : [`seccomp=${seccomp}`]),
    ...(appArmor === undefined ? [] : [`apparmor=${appArmor}`]),
  ];
}

function namespaceMode(namespace: RuntimeContainerSpec["network"], own: string): string {
  if (namespace === "own") return own;
  return namespace === "host" ? "host" : `container:${namespace.sandbox}`;
}

const engineTime = z
  .string()
  .catch("")
  .transform((text) => {
    // The engine writes the year 1 for a time that is not set.
    const milliseconds = Date.parse(text);
    return Number.isNaN(milliseconds) || milliseconds <= 0 ? undefined : kernelDate(milliseconds);
  });

const inspected = z.object({
  Id: z.string(),
  Created: engineTime,
  Image: z.string(),
  State: z.object({
    Status: z.string(),
    Running: z.boolean(),
    Paused: z.boolean().default(false),
    OOMKilled: z.boolean().default(false),
    Pid: z.int().default(0),
    ExitCode: z.int().default(0),
    Error: z.string().default(""),
    StartedAt: engineTime,
    FinishedAt: engineTime,
  }),
  LogPath: z.string().catch(""),
  Config: z.object({ Labels: z.record(z.string(), z.string()).nullish() }),
});

/**
 * Matches the errors of runc and crun for a missing or non-executable program. Exit codes do not distinguish this from
 * a failed mount, which may work the next time.
 */
export const unusableProgram = /: exec: \\?"|executable file `|open executable: |is not executable/;

/** Parses the Engine API's `GET /containers/<id>/json`. Throws `ZodError` on an engine that answers something else. */
export function parseInspected(answer: unknown): RuntimeContainer {
  const { Id, Created, Image, State, Config, LogPath } = inspected.parse(answer);
  // A container whose program cannot run stays "created" forever. It counts as exited: a new start would fail too.
  const isUnusable = State.Status === "created" && unusableProgram.test(State.Error);
  return {
    id: Id,
    labels: Config.Labels ?? {},
    state: isUnusable ? "exited" : toContainerState(State.Status, State.Running),
    ...(State.Paused && { isPaused: true }),
    pid: State.Pid,
    exitCode: State.ExitCode,
    outOfMemory: State.OOMKilled,
    error: State.Error,
    imageId: Image,
    ...(LogPath.endsWith("-json.log") && { logFile: LogPath }),
    createdAtMs: Created ?? kernelDate(0),
    startedAtMs: State.StartedAt,
    finishedAtMs: isUnusable ? Created : State.FinishedAt,
  };
}

function toContainerState(status: string, running: boolean): RuntimeContainer["state"] {
  if (running) return "running";
  return status === "created" ? "created" : "exited";
}
