/** The interfaces through which the agent uses its board. */
import type { HostPort } from "../api/kinds/host-ports.ts";
import type { RegistryCredential } from "../capabilities/images/board/ports.ts";
import type { EngineName } from "../lib/engines.ts";
import type { SliceObject } from "../protocol/board-link.ts";
import type { FleetChange } from "../protocol/fleet-part.ts";

/** Connects pods to the network; implemented with the board's bridge and WireGuard mesh. */
export interface PodNetwork {
  /**
   * Gives the sandbox whose first process is `sandboxPid` an `eth0` with `address` (`10.42.1.7`), and leads host ports
   * to it, once its NetworkPolicies apply. Idempotent. Resolves with the ports that the board keeps for itself.
   */
  attach(pod: {
    readonly uid: string;
    readonly sandboxPid: number;
    readonly address: string;
    readonly hostPorts: readonly HostPort[];
  }): Promise<readonly number[]>;
  /** False if the pod's link is gone, down or off the bridge. Cheap enough for a probe. */
  isAttached(podUid: string): boolean;
  /** Removes what `attach` made. Does nothing if it is gone already. */
  detach(podUid: string): Promise<void>;
}

/** A container with Bramble's labels, as the engine reports it. Times are the engine's wall clock. */
export interface RuntimeContainer {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /** `exited` without `startedAtMs`: its program could not be started. */
  readonly state: "created" | "running" | "exited";
  /** Running, but frozen by `Runtime.pause`. */
  readonly isPaused?: boolean;
  /** The first process in the board's own PID namespace; 0 unless running. */
  readonly pid: number;
  /** Valid only after the container has exited. */
  readonly exitCode: number;
  readonly outOfMemory: boolean;
  /** Why the engine could not start the container; otherwise empty. */
  readonly error: string;
  readonly imageId: string;
  /**
   * Its log, in a format of `logs/log-file.ts`; earlier lines may be in `<logFile>.1`. Absent before its start, and for a
   * container that an earlier release made.
   */
  readonly logFile?: string;
  readonly createdAtMs: number;
  readonly startedAtMs: number | undefined;
  readonly finishedAtMs: number | undefined;
}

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
  readonly labels: Readonly<Record<string, string>>;
  /** Replaces the image's entrypoint, and also its arguments unless `args` is given. */
  readonly command: readonly string[] | undefined;
  readonly args: readonly string[] | undefined;
  /** `NAME=value` */
  readonly env: readonly string[];
  readonly workingDir: string | undefined;
  /** `1000`, `1000:1000` */
  readonly user: string | undefined;
  readonly hostname: string | undefined;
  readonly stdin: boolean;
  /** Closes standard input when the first client detaches. */
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  /** `own`: only loopback until `PodNetwork.attach`. `{ sandbox }`: the network namespace of that container. */
  readonly network: "own" | "host" | { readonly sandbox: string };
  readonly ipc: "own" | "host" | { readonly sandbox: string };
  readonly pid: "own" | "host" | { readonly sandbox: string };
  readonly mounts: readonly RuntimeMount[];
  readonly devices?: readonly RuntimeDevice[];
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
    /** -1000 to 1000. When memory runs out, the kernel first ends the process with the highest value. */
    readonly oomScoreAdjust?: number;
  };
  /** From `limitTogether`. */
  readonly group?: string;
  /** Containers with the same value share the engine's process that watches over them, where the engine can do that. */
  readonly shim?: string;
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
  /** A last line that the program did not end gets no line feed. */
  readonly isVerbatim?: boolean;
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
  /** `docker`, `20.10.24`; `problem` says what to do if that is too old. Called first at each connection. */
  version(): Promise<{ readonly name: string; readonly version: string; readonly problem?: string | undefined }>;
  /** The cheapest request. It stays unanswered while the engine is frozen, until `signal` aborts. */
  ping(signal: AbortSignal): Promise<void>;
  /** Tries to get an engine going that has left pings unanswered for `silentMs`. Never throws. */
  revive(silentMs: number): void;
  /** False where the kernel has no memory cgroup: containers then run without their memory limits. */
  limitsMemory(): Promise<boolean>;
  /** Whether containers run on while the engine itself is stopped. */
  keepsContainers(): Promise<boolean>;
  /** Containers with the label `label`, or with `label=value`. */
  list(label: string): Promise<readonly RuntimeContainer[]>;
  inspect(id: string): Promise<RuntimeContainer | undefined>;
  /** Creates a container and returns its id. If the name exists already, returns the id of that container. */
  create(spec: RuntimeContainerSpec): Promise<string>;
  start(id: string): Promise<void>;
  /**
   * Limits all containers of a pod together: those that are created with the returned `group`. `sandboxPid` is the first
   * process of its running sandbox. A repeated call changes the limits.
   */
  limitTogether(podUid: string, sandboxPid: number, resources: RuntimeContainerSpec["resources"]): Promise<string>;
  /** Removes the group unless something runs in it. */
  removeGroup(group: string): Promise<void>;
  /** Changes the CPU and memory of a running container. Rejects if the container uses more memory already. */
  resize(id: string, resources: RuntimeContainerSpec["resources"]): Promise<void>;
  /**
   * Sends SIGTERM or the image's own signal, and SIGKILL after `graceSeconds`. Resolves when the container has stopped.
   */
  stop(id: string, graceSeconds: number): Promise<void>;
  /** Freezes all processes of the container. Does nothing if it is paused already, or does not run. */
  pause(id: string): Promise<void>;
  /** Does nothing unless the container is paused. */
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
  ): Promise<{ exitCode: number; output: string }>;
  /** Starts an interactive command in the container. */
  openExec(id: string, command: readonly string[], options: RuntimeSessionOptions): Promise<RuntimeSession>;
  /** Attaches to the output and input of the container's first process. */
  attach(id: string, options: RuntimeSessionOptions): Promise<RuntimeSession>;
  /** Lines of the container's log, each with an RFC 3339 timestamp with nine digits. Ends with the container. */
  logs(id: string, options: RuntimeLogOptions, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Resources that a running container has used since its start; undefined if it does not run. */
  usage(id: string): Promise<UsageReading | undefined>;
  /**
   * Undefined if the board does not have the image. Rejects with `InvalidImageNameError` if no image can have that name.
   */
  image(reference: string): Promise<EngineImage | undefined>;
  pull(reference: string, signal: AbortSignal, credential?: RegistryCredential): Promise<void>;
  /** Whether containers can mount the files of other images. */
  mountsImages(): Promise<boolean>;
  /**
   * All files of a container, which need not run, as a tar archive; with `directory`, only its contents. Throws
   * `NoSuchPathError` if that is no directory.
   */
  files(id: string, signal: AbortSignal, directory?: string): AsyncIterable<Uint8Array>;
  /** All images of the engine. */
  images(): Promise<readonly StoredImage[]>;
  /** Does nothing if the image is gone, or if a container uses it meanwhile. */
  removeImage(image: StoredImage): Promise<void>;
  /** Free space of the file system with the images. */
  imageSpace(): Promise<DiskSpace>;
  /** What containers have written to their own layers and their logs, by id: all of them, unless `ids` names some. Slow. */
  diskUse(ids?: readonly string[]): Promise<ReadonlyMap<string, DiskUse>>;
  /** Loads an image archive in the format of `docker save`. */
  load(archive: Uint8Array): Promise<void>;
  /**
   * Reports starts and ends of containers with the label `label`. Calls `onOpen` when the stream is open; earlier
   * changes must be listed. Resolves when `signal` aborts, and rejects when the engine stops.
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
  /** Empty for root. */
  readonly user: string;
  /** The paths of its `VOLUME`s, if it has any. */
  readonly volumes?: readonly string[];
  /** The engine has pulled it itself. */
  readonly isFromRegistry?: boolean;
}

export interface StoredImage {
  readonly id: string;
  /** `nginx:1.27`, `nginx@sha256:…`; empty if newer images have taken all of its names. */
  readonly names: readonly string[];
  readonly sizeBytes: number;
  /** Whether any container uses the image, running or not. */
  readonly isUsed: boolean;
  /** Whether the image is known to come from a registry or from other boards, so that it can be pulled again. */
  readonly isFromRegistry: boolean;
  /** When the image came to the board or got its latest name; 0 if that is unknown. */
  readonly taggedAtMs: number;
  readonly builtAtMs?: number;
  /** When a container last used it. Engines do not record this; `ImageHistory` does. */
  readonly usedAtMs?: number;
}

export interface DiskSpace {
  /** The kernel's number of the file system. */
  readonly device?: number;
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** Absent on file systems without a fixed number of them. */
  readonly inodes?: { readonly total: number; readonly free: number };
}

/** What files take of a disk. */
export interface DiskUse {
  readonly bytes: number;
  readonly inodes: number;
}

/** What the whole board has left for further programs. */
export interface BoardCapacity {
  readonly memory: { readonly total: number; readonly free: number };
  readonly processes: { readonly total: number; readonly free: number };
}

/** Counters of CPU time and memory. */
export interface UsageReading {
  /** Total CPU time in nanoseconds. */
  readonly cpuNs: number;
  readonly memoryBytes: number;
  /** Processes and threads that run now; absent if the kernel does not count them. */
  readonly processes?: number;
}

/** The counters of the whole board. */
export interface BoardMeter {
  read(): Promise<UsageReading>;
}

/** A TCP connection. */
export interface PodConnection {
  /** The data from the other side; ends when that side has no more. */
  readonly input: AsyncIterable<Uint8Array>;
  /** Resolves when more can be written. Rejects when the connection is closed. */
  write(bytes: Uint8Array): Promise<void>;
  endOutput(): void;
  close(): void;
}

/**
 * Connects to a port in a pod from within the pod's network namespace, so that servers on its loopback are reachable,
 * too.
 */
export interface PodDialler {
  /**
   * Tries 127.0.0.1, ::1 and the pod's own address in the network namespace of the sandbox; `undefined` stands for that
   * of the board. Rejects with the first refusal.
   */
  dial(
    sandbox: { readonly id: string; readonly pid: number } | undefined,
    target: { readonly address: string | undefined; readonly port: number },
    signal: AbortSignal,
  ): Promise<PodConnection>;
}

/** The engine does not answer. Its containers may still run. */
export class RuntimeUnavailableError extends Error {
  override readonly name = "RuntimeUnavailableError";
}

/** The engine cannot parse the name of an image. */
export class InvalidImageNameError extends Error {
  override readonly name = "InvalidImageNameError";
}

/** A directory that an NFS server exports. */
export interface NfsShare {
  /** A host name or an address. */
  readonly server: string;
  readonly path: string;
  /** As for mount(8): `ro`, `nfsvers=4.1`. */
  readonly options: readonly string[];
}

/** Mounts file systems on the board; implemented with mount(8). The engine sees these mounts. */
export interface Mounts {
  /**
   * Mounts a file system in memory at the existing `directory`, unless one is mounted there. For data that must not
   * reach the disk. `mode` is octal text, `0700`.
   */
  mountMemory(
    directory: string,
    options: { readonly sizeBytes: number | undefined; readonly mode: string },
  ): Promise<void>;
  /**
   * Rejects if `path` is on the file system of a server that does not answer. A call on such a path would hold a thread of
   * this process for ever, so this is called first for each path outside the data directory.
   */
  requireAnswer(path: string): Promise<void>;
  /**
   * Mounts a directory of an NFS server at `place`, which is created, unless something is mounted there. Rejects if the
   * server does not answer, also where the directory is mounted already.
   */
  mountNfs(place: string, share: NfsShare): Promise<void>;
  /**
   * Mounts the file system of a block device at `place`, which is created, unless something is mounted there. An empty
   * device first gets a file system: `type`, or `ext4`.
   */
  mountDevice(
    device: string,
    place: string,
    options: { readonly type: string | undefined; readonly options: readonly string[] },
  ): Promise<void>;
  /** Mounts `directory` at `place`, which is created, with further mount options, unless something is mounted there. */
  mountWithOptions(directory: string, place: string, options: readonly string[]): Promise<void>;
  /**
   * Mounts at `place` exactly the file or directory that this process has opened as `descriptor`, even if its name
   * leads elsewhere meanwhile. `place` is an empty directory for a directory, or an empty file; only root can change
   * it. Rejects if anything else would appear there.
   */
  mountOpened(descriptor: number, place: string): Promise<void>;
  /** A path below `directory` where something is mounted, if there is one. `directory` is a real path. */
  mountBelow(directory: string): Promise<string | undefined>;
  /**
   * Unmounts everything below `directory`. Rejects if something is still mounted there: removing `directory` would then
   * delete the mounted data.
   */
  unmountBelow(directory: string): Promise<void>;
}

/** One manifest: its documents, or the reason why they cannot be read. */
export interface Manifest {
  /** `web.yaml`; empty if the source has only one. */
  readonly name: string;
  readonly documents?: readonly unknown[];
  readonly problem?: string;
}

/** Manifests of static pods: a folder on the board, or a URL. */
export interface ManifestSource {
  readonly type: "file" | "http";
  /** `/etc/bramble/pods`, `https://example.com/pods.yaml` */
  readonly place: string;
  readonly intervalMs: number;
  /** Rejects, with a reason for people, if the source does not answer. Its last manifests then stay in force. */
  read(signal: AbortSignal): Promise<readonly Manifest[]>;
}

/**
 * Clones a Git repository to `directory`, whose parent exists, and checks out `revision` if it is given. Programs of the
 * repository never run. Rejects with the reason for a person, and soon after `signal` aborts; implemented with git(1).
 */
export type CloneRepository = (
  source: { readonly repository: string; readonly revision: string | undefined },
  directory: string,
  signal?: AbortSignal,
) => Promise<void>;

/**
 * Packs and unpacks directories as tar archives, with owners, modes, times, links, holes and extended attributes;
 * implemented with GNU tar.
 */
export interface Archiver {
  /** Bytes that the directory takes on its disk. */
  sizeOf(directory: string): Promise<number>;
  /**
   * Ends with an error if a file cannot be read. With `onProblem`, it is called instead for each such file, and the
   * archive has the others.
   */
  pack(
    directory: string,
    signal: AbortSignal,
    onProblem: ((message: string) => void) | undefined,
  ): AsyncIterable<Uint8Array>;
  /** Resolves when everything is on the disk. Rejects if the archive is incomplete. */
  unpack(archive: AsyncIterable<Uint8Array>, directory: string, signal: AbortSignal): Promise<void>;
}

/** Hardware and operating system of the board, for its Node object. */
export interface BoardFacts {
  readonly hostname: string;
  /** In Go's names, as in Kubernetes' labels: `amd64`, `arm64`, `arm`. */
  readonly arch: string;
  /** `Raspberry Pi 4 Model B Rev 1.4`; undefined if the board does not report it. */
  readonly model: string | undefined;
  readonly cpuCount: number;
  readonly memoryBytes: number;
  /** The size of the file system with the data directory. */
  readonly storageBytes: number;
  readonly kernelVersion: string;
  readonly osImage: string;
  readonly machineId: string;
  readonly systemUuid: string;
  readonly bootId: string;
  /** Whether the kernel enforces AppArmor profiles. Raspberry Pi OS has that switched off. */
  readonly hasAppArmor: boolean;
  /** IPv4 addresses, starting with that of the default route. Without the interfaces of Bramble and Docker. */
  readonly addresses: readonly string[];
}

/** The fleet part on the board's disk (`protocol/fleet-part.ts`). */
export interface FleetStore {
  loadFleet(): Promise<readonly SliceObject[]>;
  /** Stores the change with the next write of anything, or when the store is closed. */
  keepFleet(change: FleetChange): void;
  /** Writes the stored changes; they are durable once it resolves. */
  writeFleet(): Promise<void>;
}

/** What the board itself keeps beside its slice: the last good pods of DaemonSets. It may contain Secrets. */
export interface KeptStore {
  loadKept(): Promise<readonly SliceObject[]>;
  /** Like `SliceStore.change`. */
  changeKept(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
}

/** The slice on the board's disk, from which the board runs while no voter is reachable. */
export interface SliceStore extends FleetStore, KeptStore {
  /** Undefined if the board has never received a slice: then nothing may be removed. */
  load(): Promise<readonly SliceObject[] | undefined>;
  /** Applies the change completely or not at all; durable once it resolves. `removes` are `sliceKey`s. */
  change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
  /** Like `change`, but replaces all objects. */
  replace(objects: readonly SliceObject[]): Promise<void>;
}
