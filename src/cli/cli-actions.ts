/**
 * The actions behind the commands, as interfaces that the daemon implements. This lets the command line be tested
 * without a board.
 */

import type { ApiTransport } from "#api/exchange.ts";
import type { UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import type { DoctorReport } from "#doctor/finding.ts";
import type { EngineName } from "#lib/engines.ts";
import type { JoinToken } from "#lib/join-token.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import type { Random } from "#lib/random.ts";
import type { LaptopRequest } from "#protocol/first-sign-in.ts";
import type { RecoveryPlan } from "#protocol/recovery-exchange.ts";
import type { Loss } from "#protocol/telemetry/data-losses.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import type { Answer } from "./answer.ts";
import type { BoardOfFleet, LocalPods } from "./local/local-pods.ts";

export interface BoardPorts {
  /** The HTTPS port of the API. */
  readonly api: number;
  /** The TLS port of the control broker. */
  readonly mqtt: number;
  /** The UDP port of WireGuard. */
  readonly wireguard: number;
  /** The TLS port of a voter's telemetry broker. */
  readonly telemetry: number;
}

/** The options of both `init` and `join`. A missing name or address is determined from the board. */
export interface NewBoardOptions {
  readonly dataDir: string;
  readonly name?: string;
  /** The board's IPv4 address. */
  readonly address?: string;
  readonly ports: BoardPorts;
}

export interface InitOptions extends NewBoardOptions {
  readonly fleet: string;
  readonly podCidr: string;
  /** The address range for Services; by default `defaultServiceCidr`. */
  readonly serviceCidr?: string;
  /** An external MQTT broker for the whole fleet, and its CA file if that differs from the fleet's CA. */
  readonly mqtt?: { readonly url: string; readonly caFile?: string };
  /** Labels that the board's Node gets when it is created. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The laptop that becomes an administrator. */
  readonly laptop?: LaptopRequest | undefined;
}

export interface JoinOptions extends NewBoardOptions {
  /** The API address of any voter, such as `10.99.0.1:6443`. */
  readonly server: string;
  readonly token: JoinToken;
  readonly voter: boolean;
  /** Together with `voter`: the machine takes part in consensus, but runs no pods. */
  readonly voterOnly?: boolean;
  /** Labels that the board's Node gets when it is created. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** The default folder of static pod manifests. It need not exist. */
export const defaultStaticPodPath = "/etc/bramble/pods";

export interface RunOptions {
  readonly dataDir: string;
  readonly logLevel: LogLevel;
  /** How many past changes the leader keeps, so that watches can resume. */
  readonly historyRevisions: number;
  readonly historyAgeMs: number;
  /** Interval between the board's measurements; 0 for none. */
  readonly telemetryIntervalMs: number;
  /** Reduces traffic, for links that charge by volume. */
  readonly metered: boolean;
  /** Whether a voter publishes the boards to Home Assistant. */
  readonly homeAssistant: boolean;
  /** Host names of a voter in browsers, besides those in its certificate. */
  readonly serverNames: readonly string[];
  /** Those of the names at which another port leads to the API, such as `home.example.org:443`. */
  readonly forwardedServers?: readonly string[];
  /** The ports on which the board serves Ingresses; 0 disables one. */
  readonly ingressPorts: { readonly http: number; readonly https: number };
  /** The connections that the board accepts from `bramble ssh` and `bramble tunnel`, and the port of its sshd. */
  readonly remoteAccess: { readonly allowed: RemoteAccessChoice; readonly sshPort: number };
  /** Manifests of pods that the board runs without the API: a folder and a web address. */
  readonly staticPods: { readonly path?: string; readonly url?: string };
  /** The HTTP proxy for web servers, and the hosts that are reached without it. */
  readonly proxy?: { readonly url: string; readonly exceptions: readonly string[] };
  /** How the board keeps memory and disk space free. */
  readonly upkeep: UpkeepSettings;
  /** The file and the level of a voter's audit log; none by default. */
  readonly audit?: { readonly file: string; readonly level: AuditLevel };
  readonly configuration?: StartedConfiguration;
}

/** How the configuration file has entered into the options. */
export interface StartedConfiguration {
  readonly path: string;
  /** The file's parsed values, or those of the copy that is on trial. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The keys that a flag or a variable sets. */
  readonly flagged: readonly string[];
  /** By key, why a value cannot be what was meant. */
  readonly mistakes: Readonly<Record<string, string>>;
}

/** The facts about this machine that settings are checked against. A fact that this user may not read is absent. */
export interface SettingsFacts {
  readonly board?: { readonly ports: BoardPorts; readonly isVoter: boolean; readonly hasSharedBroker: boolean };
  /** Set if the data directory belongs to no fleet. `fleetIn` names the default directory if that one does. */
  readonly noFleet?: { readonly message: string; readonly fleetIn?: string };
  /** Why the board's identity cannot be read: because of the directory's path, or of what it holds. */
  readonly dataFault?: { readonly cause: "path" | "content"; readonly message: string };
  /** Why the audit log cannot be written. */
  readonly auditFault?: string;
  readonly memoryBytes?: number;
  /** The size of the data directory's disk. */
  readonly storageBytes?: number;
}

/** The planned or current settings of the board. On a member of a fleet, the fleet's settings take precedence. */
export interface DoctorOptions extends Omit<NewBoardOptions, "address"> {
  readonly podCidr: string;
  /** The address range for Services; by default `defaultServiceCidr`. */
  readonly serviceCidr?: string;
  /** Whether to apply safe fixes. */
  readonly fix: boolean;
}

export interface FirstBootOptions {
  readonly dataDir: string;
  /** Where the boot partition is mounted, writable. */
  readonly bootDir: string;
  /** Whether to leave the operating system's host name, network and logins unchanged. */
  readonly keepSystem: boolean;
}

export interface ResetOptions {
  readonly dataDir: string;
  /** Keeps the whole data directory, with the board's identity, and removes only pods and networks. */
  readonly keepsMembership?: boolean;
  /** Keeps the users' data: volumes, copies, the trash and backlogs. */
  readonly keepsData?: boolean;
  /** Keeps the pods' containers, with their files and volumes. */
  readonly keepsPods?: boolean;
}

export type LeaveOptions = Pick<ResetOptions, "dataDir" | "keepsData" | "keepsPods">;

export interface LocalLosses {
  readonly losses: readonly Loss[];
  /** Without an answer, copies and backups are unknown, and do not count. */
  readonly hasFleetAnswered: boolean;
}

export interface EngineChoice {
  readonly engine: EngineName;
  /** The user allows the board's pods to be stopped for the change. */
  readonly isConfirmed: boolean;
}

export interface UninstallOptions {
  readonly dataDir: string;
  /** Also deletes the data directory, including volumes. */
  readonly purge: boolean;
  /** With `purge`: keeps the users' data, as for a reset. */
  readonly keepsData?: boolean;
}

/** The status of this board's own Node. */
export interface OwnNode {
  readonly fleet: string;
  readonly node: string;
  readonly voter: boolean;
  readonly voterOnly?: boolean;
  /** The address of the voter that answered, such as `10.99.0.1:6443`. */
  readonly server: string;
  readonly ready: boolean;
  /** Why the Node is not Ready, if its condition gives a reason. */
  readonly reason: string;
  /** The state of the fleet's applications. Present only if requested, and if the voter can provide it. */
  readonly overview?: Overview | undefined;
}

/** Another board, as this board's WireGuard interface shows it. */
export interface MeshPeerStatus {
  /** The board's name, or its public key if bramble has not run since the board started. */
  readonly node: string;
  /** The board that relays packets to this peer; absent if the connection is direct. */
  readonly via?: string;
  /** The address from which the peer's last packet came. */
  readonly endpoint?: string;
  /** The time of the last WireGuard handshake, in RFC 3339; absent before the first. */
  readonly lastHandshake?: string;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export const defaultPodCidr = "10.42.0.0/16";
export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];
export const remoteAccessChoices = ["all", "ssh", "tunnel", "none"] as const;
export type RemoteAccessChoice = (typeof remoteAccessChoices)[number];
export const auditLevels = ["Metadata", "Request"] as const;
export type AuditLevel = (typeof auditLevels)[number];

/** The result of `init` and `join`. */
export interface NewBoard {
  readonly fleet: string;
  readonly node: string;
  readonly address: string;
  readonly voter: boolean;
  /** After `join --voter`: the number of voters, including this one. */
  readonly voterCount?: number;
  /** Networks of the board that overlap the fleet's ranges, each with advice. */
  readonly overlaps?: readonly string[];
  /** The board has volumes or backlogs of an earlier membership. */
  readonly hasKeptData?: boolean;
  /** The proxy through which the board has joined, if only the command's environment names it. */
  readonly unsavedProxy?: string;
}

export interface AdministratorFiles {
  readonly dataDir: string;
  /** A kubeconfig to use instead of the one in the data directory. */
  readonly kubeconfig?: string;
  /** The files in `KUBECONFIG`, used unless `kubeconfig` or `dataDir` was chosen. */
  readonly kubeconfigList?: string;
  /** A kubeconfig context to use instead of the current one. */
  readonly context?: string;
}

export interface FleetConnection {
  /** The API as the user of the kubeconfig, by default the administrator. */
  readonly api: ApiTransport;
  /** Streams the response of an endpoint, which may be endless. Throws `ApiError`. */
  text(path: string, query: Readonly<Record<string, string>>, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** The fleet's name. */
  readonly fleet: string;
  /** Returns a connection to the API of one voter, such as `10.99.0.2:6443`. */
  at(server: string): ApiTransport;
  /** The default namespace of commands. */
  readonly namespace: string;
  /** The SHA-256 hash of the fleet's CA, as 64 hex digits. */
  readonly caSha256: string;
  /** The API address at which boards join, such as `10.99.0.1:6443`. */
  readonly server: string;
}

/** Takes the standard output and standard error of a command that has no input. */
export interface CommandOutput {
  out(bytes: Uint8Array): void;
  err(bytes: Uint8Array): void;
}

/** A command to run in a pod, connected to the terminal of this process unless `output` is given. */
export interface ExecRequest {
  readonly namespace?: string;
  readonly pod: string;
  readonly container?: string;
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly output?: CommandOutput;
}

/** A container, and a path in it. */
export interface PodPath extends Pick<ExecRequest, "namespace" | "pod" | "container"> {
  readonly path: string;
}

export interface CopyRequest {
  readonly direction: "toPod" | "fromPod";
  readonly localPath: string;
  readonly remote: PodPath;
}

export interface PortForwardRequest {
  readonly namespace: string;
  readonly pod: string;
  /** The local addresses to listen on. `localhost` stands for 127.0.0.1 and, if this machine has it, ::1. */
  readonly addresses: readonly string[];
  /** The local port 0 selects any free one. */
  readonly ports: readonly { readonly local: number; readonly remote: number }[];
}

/** The header of a snapshot file. */
export interface SnapshotSummary {
  readonly fleet: string;
  /** The voter that wrote the snapshot. */
  readonly voter: string;
  /** When the snapshot was taken, in RFC 3339. */
  readonly time: string;
  /** The version of bramble that wrote the snapshot. */
  readonly version: string;
  readonly revision: number;
  readonly appliedIndex: number;
  readonly bytes: number;
  /** The checksum of the saved state. */
  readonly sha256: string;
  /** The number of objects by resource, such as `apps/daemonsets`. */
  readonly objects: Readonly<Record<string, number>>;
}

export interface RestoreOptions extends NewBoardOptions {
  readonly path: string;
  /** A new fleet name, so that the restored fleet can run beside the original. */
  readonly fleet?: string;
}

export interface RestoredFleet extends NewBoard {
  readonly snapshotRevision: number;
  /** The revision at which the restored fleet continues. */
  readonly revision: number;
  /** The administrator's new kubeconfig. */
  readonly kubeconfig: string;
}

/** The actions that need a board with Linux. */
export interface BoardActions {
  init(options: InitOptions): Promise<NewBoard>;
  join(options: JoinOptions): Promise<NewBoard>;
  /** Sets up a board that was started from a flashed card, and joins or founds its fleet, retrying without limit. */
  firstBoot(options: FirstBootOptions, progress: (line: string) => void): Promise<void>;
  /** Reads the facts that settings are checked against. Changes nothing, and never rejects. */
  settingsFacts(paths: { readonly dataDir: string; readonly auditLog?: string }): Promise<SettingsFacts>;
  /** Resolves after the board was asked to stop and has stopped. */
  run(options: RunOptions): Promise<void>;
  /**
   * Ends this board's pods in their order, because its container engine is about to stop. Resolves with false if bramble does
   * not run here.
   */
  endPods(): Promise<boolean>;
  /** Checks this board, with or without a fleet. `progress` is called before each fix. */
  examine(options: DoctorOptions, progress: (line: string) => void): Promise<DoctorReport>;
  /**
   * Removes everything that Bramble created on this board, its data last. Parts that are missing already are skipped.
   */
  reset(options: ResetOptions): Promise<void>;
  /** Lists the data that `reset` would erase and that exists nowhere else. Changes nothing, and needs no voter. */
  findLosses(options: ResetOptions): Promise<LocalLosses>;
  /** Revokes this board's certificate, deletes its Node, then resets the board. Calls `progress` before each step. */
  leave(options: LeaveOptions, progress: (line: string) => void): Promise<void>;
  /** Removes the program from the machine, after everything that it created. `progress` is called before each step. */
  uninstall(options: UninstallOptions, progress: (line: string) => void): Promise<void>;
  chosenEngine(): Promise<EngineName>;
  /** Switches the board to another container engine. Calls `progress` before each step. */
  chooseEngine(choice: EngineChoice, progress: (line: string) => void): Promise<void>;
  /** Fetches the status of this board's Node. Throws if no voter answers. */
  ownNode(dataDir: string, options?: { readonly withOverview: boolean }): Promise<OwnNode>;
  /** Reads the current faults of the local bramble process; undefined if none runs. Needs no voter. */
  ownHealth(dataDir: string): Promise<readonly HealthRow[] | undefined>;
  /** Problems with the manifests of this board's static pods; needs no voter. */
  staticPodProblems(dataDir: string): Promise<readonly string[]>;
  /** Lists the WireGuard peers. Needs root, but no voter. */
  meshPeers(): Promise<readonly MeshPeerStatus[]>;
  /** Opens access to this board's pods. Needs root, but neither a voter nor a running bramble. */
  localPods(dataDir: string, warn: (line: string) => void): Promise<LocalPods>;
  /** Creates the fleet again from a file, with this board as its only voter. */
  restoreSnapshot(options: RestoreOptions, progress: (line: string) => void): Promise<RestoredFleet>;
  /** Opens access to the voter on this machine, for a recovery. Needs the right to read its key. */
  survivingVoter(dataDir: string): Promise<SurvivingVoter>;
}

/** The kind of machine on which a command runs. */
export type Place = "board" | "newLaptop" | "laptopWithFleet";

/** The actions of all commands. For a problem that the user can solve, each throws `UsageError` before any change. */
export interface CliActions extends BoardActions {
  hasFleet(dataDir: string): Promise<boolean>;
  /** A machine with the service or the data directory of a board counts as one, also before it has a fleet. */
  findPlace(files: AdministratorFiles): Promise<Place>;
  /** Describes this machine if it is a board of the fleet that `files` select; otherwise returns undefined. */
  boardOfFleet(files: AdministratorFiles): Promise<BoardOfFleet | undefined>;
  connect(files: AdministratorFiles): Promise<FleetConnection>;
  /**
   * Writes the fleet's state to a file that only its owner can read. `progress` is called with the bytes written and
   * their total.
   */
  saveSnapshot(
    files: AdministratorFiles,
    path: string,
    progress: (bytes: number, of: number) => void,
  ): Promise<SnapshotSummary>;
  inspectSnapshot(path: string): Promise<SnapshotSummary>;
  /** Runs a command in a pod, and resolves with its exit code. Throws `ApiError` if it cannot be started. */
  exec(files: AdministratorFiles, request: ExecRequest): Promise<number>;
  /** Copies a file or a folder to or from a container, which must have `tar`. */
  copyFiles(files: AdministratorFiles, request: CopyRequest, warn: (line: string) => void): Promise<void>;
  /** Forwards local ports to a pod until `signal` aborts. Throws `ApiError` if the pod is gone, or may not be reached. */
  forwardPorts(
    files: AdministratorFiles,
    request: PortForwardRequest,
    io: Pick<CliContext, "out" | "err">,
    signal: AbortSignal,
  ): Promise<void>;
  /** Opens a file in the user's editor, and resolves when the editor has ended. */
  runEditor(path: string): Promise<void>;
  /** The kubeconfig in the user's home that commands use by default; undefined on a board, or if there is none. */
  findUserKubeconfig(dataDir: string): Promise<string | undefined>;
  kubeconfig(files: AdministratorFiles): Promise<{ readonly path: string; readonly text: string }>;
}

/** The terminal, clock and random numbers of the process. */
export interface CliContext {
  readonly version: string;
  /** Whether to print stack traces of errors. */
  readonly debug: boolean;
  /** A cryptographically secure source, because tokens are generated from it. */
  readonly random: Random;
  /** Whether systemd runs here and has the unit of bramble. */
  hasService(): boolean;
  nowMs(): number;
  pause(delayMs: number): Promise<void>;
  /** Aborted when the reader of standard output has gone. Only commands that print without end stop then. */
  readonly signal: AbortSignal;
  /** Runs an action that cleans up after itself: if the user interrupts it, `signal` aborts, and it may still finish. */
  interruptible<T>(action: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** The width of standard error if it is a terminal, where a line can be redrawn. */
  readonly terminalColumns?: number | undefined;
  /** Asks the user a yes/no question. Resolves with false if there is no terminal. */
  ask?(question: string): Promise<boolean>;
  /**
   * Writes text for people, with control characters escaped: to standard output, or to standard error if `--output` asks
   * for data. `text` ends with a newline.
   */
  out(text: string): void;
  err(text: string): void;
  /** Writes an answer to standard output, in the format of `--output`. */
  show(answer: Answer): Promise<void>;
  /** Whether `--output` asks for a format for programs. */
  wantsData(): boolean;
  /** Takes the value of `--output`, before a command's action begins. */
  selectFormat(output: string | undefined): void;
  /** Writes without escaping: for logs, for documents that programs read, and for a line that is redrawn. */
  readonly verbatim: Pick<CliContext, "out" | "err">;
}

/** The voter on this machine, after its fleet has lost the majority. */
export interface SurvivingVoter {
  /** Asks what a recovery would do. Throws the reason if it is refused. */
  plan(): Promise<RecoveryPlan>;
  /** Checks again, and begins the recovery. */
  recover(): Promise<void>;
  /** Whether the voter leads the recovered fleet. */
  isRecovered(): Promise<boolean>;
}
