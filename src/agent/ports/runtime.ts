/** The container engine, as the agent uses it. */

import type { KernelDate } from "#lib/dates.ts";
import type { EngineName } from "#lib/engines.ts";
import type { RegistryCredential } from "./images.ts";
import type { DiskSpace, DiskUse, UsageReading } from "./machine.ts";

/** A container with Bramble's labels, as the engine reports it. */
export interface RuntimeContainer {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The container's state. `exited` without `startedAtMs` means that its program could not be started. */
  readonly state: "created" | "running" | "exited";
  /** Running, but frozen by `Runtime.pause`. */
  readonly isPaused?: boolean;
  /** The host PID of the container's first process; 0 unless it is running. */
  readonly pid: number;
  /** The file that holds the network namespace of a bare sandbox, which has no process. */
  readonly networkPath?: string;
  /** Valid only after the container has exited. */
  readonly exitCode: number;
  readonly outOfMemory: boolean;
  /** Why the engine could not start the container; otherwise empty. */
  readonly error: string;
  readonly imageId: string;
  /**
   * The path of the log, in a format of `logs/log-file.ts`; older lines may be in `<logFile>.1`. Absent before the
   * container starts, and if only the engine can read its log.
   */
  readonly logFile?: string;
  readonly createdAtMs: KernelDate;
  readonly startedAtMs: KernelDate | undefined;
  readonly finishedAtMs: KernelDate | undefined;
}

/** Joins an engine's id and the number of a later run of that container; see `withRestarts`. */
export const runSeparator = ".";

/** The engine's id of the container that a run belongs to. */
export function engineIdOf(runId: string): string {
  return runId.split(runSeparator, 1)[0] ?? runId;
}

/** `Runtime.setLogAside` appends this to the path of a log. */
export const asideSuffix = ".previous";

/** A container has started or ended, or was removed. */
export interface ContainerChange {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly hasStarted: boolean;
}

export interface RuntimeMount {
  /** A path of the board; with `image`, the id of an image. */
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
  /**
   * Whether mounts below `source` are read-only, too. With `always`, the container does not start if that is
   * impossible.
   */
  readonly readOnlyBelow?: "ifPossible" | "always";
  /**
   * `toContainer`: later mounts below `source` appear in the container. `both`: the container's mounts also appear on
   * the board.
   */
  readonly propagation?: "toContainer" | "both";
  /** Mounts the files of an image, or those below `subPath`. Only for an engine that `mountsImages`. */
  readonly image?: { readonly subPath: string };
}

export class NoSuchPathError extends Error {}

/** A device of the board, and its path in the container. */
export interface RuntimeDevice {
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
}

/** A container to create, in terms that every engine supports. */
export interface RuntimeContainerSpec {
  /** Unique on the engine, which refuses a second container of the same name. So two agents cannot both start it. */
  readonly name: string;
  readonly image: string;
  /**
   * The id of an ended run. Its container then gets another run with these labels, and keeps its files and all other
   * settings. Only for the runtime that `withRestarts` returns.
   */
  readonly continues?: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Replaces the image's entrypoint, and also its arguments unless `args` is given. */
  readonly command: readonly string[] | undefined;
  readonly args: readonly string[] | undefined;
  /** Environment variables in the form `NAME=value`. */
  readonly env: readonly string[];
  /** Names of the image's variables that the container does not get, unless `env` has them. */
  readonly unsetVariables?: readonly string[] | undefined;
  readonly workingDir: string | undefined;
  /** The user id with an optional group id: `1000` or `1000:1000`. */
  readonly user: string | undefined;
  readonly hostname: string | undefined;
  readonly stdin: boolean;
  /** Closes standard input when the first client detaches. */
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  /** The network namespace: a new one (only loopback until the pod is attached), the host's, or the sandbox's. */
  readonly network: "own" | "host" | { readonly sandbox: string };
  readonly ipc: "own" | "host" | { readonly sandbox: string };
  readonly pid: "own" | "host" | { readonly sandbox: string };
  readonly mounts: readonly RuntimeMount[];
  readonly devices?: readonly RuntimeDevice[];
  /** Further devices that the container may open: `c 189:* rwm`. */
  readonly deviceRules?: readonly string[] | undefined;
  /** Further namespaces that the container shares with the board. */
  readonly hostNamespaces?: readonly ("uts" | "cgroup")[] | undefined;
  /** Limits of each process, such as `nofile`; -1 is no limit. */
  readonly ulimits?: readonly { readonly name: string; readonly soft: number; readonly hard: number }[] | undefined;
  /** The size at which a log file is replaced; the engine keeps two. */
  readonly logFileBytesMax?: number;
  /** The signal that stops the container: `SIGINT`. By default the image's own signal, or else SIGTERM. */
  readonly stopSignal?: string;
  /** How long the container may take to stop when the engine itself is stopped, for example by a reboot. */
  readonly stopSeconds?: number;
  /** Kernel parameters of the container's own namespaces: `net.ipv4.ip_forward`. */
  readonly sysctls?: Readonly<Record<string, string>>;
  readonly resources: {
    /** Thousandths of a CPU; may exceed the number of CPUs. */
    readonly cpuMilli?: number;
    readonly cpuShares?: number;
    readonly memoryBytes?: number;
    /** The limit of memory and swap together; -1 for unlimited swap. By default a limited container does not swap. */
    readonly memoryAndSwapBytes?: number | undefined;
    readonly pidsMax?: number | undefined;
    /** The CPUs that the container may use: `0-2,4`. */
    readonly cpuset?: string | undefined;
    /** -1000 to 1000. When memory runs out, the kernel first ends the process with the highest value. */
    readonly oomScoreAdjust?: number;
  };
  /** The cgroup that limits the whole pod. */
  readonly group?: string;
  /** Containers with the same value share one shim process, if the engine supports that. */
  readonly shim?: string;
  /**
   * The container only holds network and IPC namespaces for others. A runtime may then make it a *bare sandbox*: it keeps
   * the namespaces and labels without a process, and reports no events for them.
   */
  readonly mayBeBare?: boolean;
  /** The name of an OCI runtime that the engine knows; by default the engine's own. */
  readonly runtime?: string;
  readonly security: {
    readonly privileged: boolean;
    readonly readOnlyRootFilesystem: boolean;
    readonly noNewPrivileges: boolean;
    readonly capabilitiesAdd: readonly string[];
    readonly capabilitiesDrop: readonly string[];
    readonly groups: readonly string[];
    /** `unconfined`, or the profile itself as JSON. By default the engine's own profile. */
    readonly seccomp?: string;
    /** `unconfined`, or the name of a profile that the board has loaded. By default the engine's own profile. */
    readonly appArmor?: string;
    /** Shows all of `/proc`. */
    readonly unmaskedProc?: boolean;
  };
}

export interface RuntimeLogOptions {
  readonly follow: boolean;
  /** Number of last lines to return; undefined for all. */
  readonly tailLines: number | undefined;
  readonly sinceMs: number | undefined;
  readonly timestamps: boolean;
  /** Adds no line feed to an unterminated last line. */
  readonly isVerbatim?: boolean;
  /** Reads the log that `setLogAside` has kept. */
  readonly isAside?: boolean;
}

/** An interactive session with a command in a container, or with the container's first process. */
export interface RuntimeSession {
  /** The output; with a terminal, everything is on channel 1. Ends with the process, or when the stream is closed. */
  readonly output: AsyncIterable<{ readonly channel: 1 | 2; readonly bytes: Uint8Array }>;
  /** Resolves when more can be written. Rejects when the process no longer reads. */
  write(bytes: Uint8Array): Promise<void>;
  endInput(): void;
  /** Sets the size of the terminal. Does nothing without one. */
  resize(columns: number, rows: number): Promise<void>;
  /** Resolves when the command has ended. */
  exitCode(): Promise<number>;
  /** Ends the session, and also its command if that still runs. The container's first process keeps running. */
  close(): Promise<void>;
}

/** The settings in which a command differs from its container. */
export interface ExecSettings {
  readonly user?: string | undefined;
  readonly workingDir?: string | undefined;
  /** Additional variables in the form `NAME=value`. */
  readonly env?: readonly string[] | undefined;
}

export interface RuntimeSessionOptions {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/**
 * The container engine. Every method rejects with `RuntimeUnavailableError` while the engine does not answer, and
 * otherwise with an `Error` that has the engine's message.
 */
export interface Runtime {
  readonly engine: EngineName;
  /** Returns the engine's name and version, and advice in `problem` if it is too old. Called first on each connection. */
  version(): Promise<{ readonly name: string; readonly version: string; readonly problem?: string | undefined }>;
  /** Pings the engine. If the engine is frozen, the call hangs until `signal` aborts. */
  ping(signal: AbortSignal): Promise<void>;
  /** Tries to recover an engine that has not answered pings for `silentMs`. Never throws. */
  revive(silentMs: number): void;
  /** False where the kernel has no memory cgroup: containers then run without their memory limits. */
  limitsMemory(): Promise<boolean>;
  /** Whether containers run on while the engine itself is stopped. */
  keepsContainers(): Promise<boolean>;
  /** Containers with the label `label`, or with `label=value`. */
  list(label: string): Promise<readonly RuntimeContainer[]>;
  inspect(id: string): Promise<RuntimeContainer | undefined>;
  /**
   * Whether a container shows no sign of a change that the events have missed. Only for an engine that a question would have
   * to start: it is asked again only about containers that fail this check.
   */
  readonly isUnchanged?: (container: RuntimeContainer) => boolean;
  /** Creates a container and returns its id. If the name exists already, returns the id of that container. */
  create(spec: RuntimeContainerSpec): Promise<string>;
  /** Also starts an ended container again, with its files. Those that it has joined must run, or run again. */
  start(id: string): Promise<void>;
  /** Lets the next run of an ended container begin with an empty log. The log so far replaces the one that was aside. */
  setLogAside(id: string): Promise<void>;
  /**
   * Limits all containers of a pod together: those that are created with the returned `group`. `sandboxPid` is the first
   * process of its running sandbox. A repeated call changes the limits.
   */
  limitTogether(podUid: string, sandboxPid: number, resources: RuntimeContainerSpec["resources"]): Promise<string>;
  /** Removes the pod's cgroup, unless a process still runs in it. */
  removeGroup(group: string): Promise<void>;
  /** Changes the CPU and memory of a running container. Rejects if the container uses more memory already. */
  resize(id: string, resources: RuntimeContainerSpec["resources"]): Promise<void>;
  /**
   * Sends SIGTERM or the image's own signal, and SIGKILL after `graceSeconds`. Resolves when the container has stopped.
   */
  stop(id: string, graceSeconds: number): Promise<void>;
  /** Freezes all processes of the container. Does nothing if it is paused already, or does not run. */
  pause(id: string): Promise<void>;
  /** Resumes a paused container. Does nothing if it is not paused. */
  resume(id: string): Promise<void>;
  /** Kills and removes the container. Does nothing if it is gone. */
  remove(id: string): Promise<void>;
  /**
   * Runs a command in the container; `output` is its first 10 kB. After `timeoutMs`, which may be infinite, it kills
   * the command and rejects. If `signal` aborts, it only stops waiting, and the command continues.
   */
  exec(
    id: string,
    command: readonly string[],
    timeoutMs: number,
    signal?: AbortSignal,
    settings?: ExecSettings,
  ): Promise<{ exitCode: number; output: string }>;
  openExec(id: string, command: readonly string[], options: RuntimeSessionOptions): Promise<RuntimeSession>;
  /** Attaches to the output and input of the container's first process. */
  attach(id: string, options: RuntimeSessionOptions): Promise<RuntimeSession>;
  /** Lines of the container's log, each with an RFC 3339 timestamp with nine digits. Ends with the container. */
  logs(id: string, options: RuntimeLogOptions, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Resources that a running container has used since its start; undefined if it does not run. */
  usage(id: string): Promise<UsageReading | undefined>;
  /** Inspects a local image; undefined if it is missing. Rejects with `InvalidImageNameError` for an invalid name. */
  image(reference: string): Promise<EngineImage | undefined>;
  pull(reference: string, signal: AbortSignal, credential?: RegistryCredential): Promise<void>;
  /** Whether containers can mount the files of other images. */
  mountsImages(): Promise<boolean>;
  /**
   * All files of a container, which need not run, as a tar archive; with `directory`, only its contents. Throws
   * `NoSuchPathError` if that is no directory.
   */
  files(id: string, signal: AbortSignal, directory?: string): AsyncIterable<Uint8Array>;
  images(): Promise<readonly StoredImage[]>;
  /** Removes the image. Does nothing if it is already gone, or if a container now uses it. */
  removeImage(image: StoredImage): Promise<void>;
  /** Free space of the file system with the images. */
  imageSpace(): Promise<DiskSpace>;
  /** Measures the writable layer and log of each container in `ids` (default: all), by id. Slow. */
  diskUse(ids?: readonly string[]): Promise<ReadonlyMap<string, DiskUse>>;
  /** Loads an image archive in the format of `docker save`. */
  load(archive: Uint8Array): Promise<void>;
  /**
   * Reports starts and ends of containers with the label `label`. Calls `onOpen` when the stream is open; earlier
   * changes must be listed. Resolves when `signal` aborts, and rejects when events may be lost, as when the engine stops.
   */
  events(
    label: string,
    onOpen: () => void,
    onChange: (change: ContainerChange) => void,
    signal: AbortSignal,
  ): Promise<void>;
}

export interface EngineImage {
  readonly id: string;
  /** The image's `USER`; empty for root. */
  readonly user: string;
  /** The image's `VOLUME` paths, if any. */
  readonly volumes?: readonly string[];
  readonly healthCheck?: ImageHealthCheck;
  /** True if the engine itself pulled the image. */
  readonly isFromRegistry?: boolean;
}

/** An image's `HEALTHCHECK`. A number is 0 if the image does not set it. */
export interface ImageHealthCheck {
  readonly command: readonly string[];
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly retries: number;
  readonly startPeriodSeconds: number;
  readonly startIntervalSeconds: number;
}

export interface StoredImage {
  readonly id: string;
  /** The image's tags and digests, such as `nginx:1.27` or `nginx@sha256:…`; empty for a dangling image. */
  readonly names: readonly string[];
  readonly sizeBytes: number;
  /** Whether any container uses the image, running or not. */
  readonly isUsed: boolean;
  /** Whether the image is known to come from a registry or from other boards, so that it can be pulled again. */
  readonly isFromRegistry: boolean;
  /** When the image came to the board or got its latest name; 0 if that is unknown. */
  readonly taggedAtMs: KernelDate;
  readonly builtAtMs?: number;
  /** When a container last used the image. Engines do not record this, so the agent does. */
  readonly usedAtMs?: KernelDate;
}

/** The engine does not answer. Its containers may still run. */
export class RuntimeUnavailableError extends Error {
  override readonly name = "RuntimeUnavailableError";
}

/** The engine cannot parse the name of an image. */
export class InvalidImageNameError extends Error {
  override readonly name = "InvalidImageNameError";
}
