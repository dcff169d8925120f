/**
 * The actions behind the commands, as ports that the daemon implements, so that the command line can be tested without
 * a board.
 */
import type { ApiTransport } from "../api/exchange.ts";
import type { UpkeepSettings } from "../api/rules/node-pressure/upkeep-settings.ts";
import type { DoctorReport } from "../doctor/finding.ts";
import type { EngineName } from "../lib/engines.ts";
import type { JoinToken } from "../lib/join-token.ts";
import type { HealthRow } from "../lib/parts/fault.ts";
import type { Random } from "../lib/random.ts";
import type { Overview } from "../protocol/telemetry/overview.ts";
import type { BoardOfFleet, LocalPods } from "./local/local-pods.ts";

export interface BoardPorts {
  /** HTTPS. */
  readonly api: number;
  /** The control broker, TLS. */
  readonly mqtt: number;
  /** UDP. */
  readonly wireguard: number;
  /** The telemetry broker of a voter, TLS. */
  readonly telemetry: number;
}

/** The options of both `init` and `join`. A missing name or address is determined from the board. */
export interface NewBoardOptions {
  readonly dataDir: string;
  readonly name?: string;
  /** IPv4. */
  readonly address?: string;
  readonly ports: BoardPorts;
}

export interface InitOptions extends NewBoardOptions {
  readonly fleet: string;
  readonly podCidr: string;
  /** `defaultServiceCidr` unless given. */
  readonly serviceCidr?: string;
  /** The broker that the whole fleet is to use, `mqtts://broker.home:8883`, and its CA where that is not the fleet's. */
  readonly mqtt?: { readonly url: string; readonly caFile?: string };
}

export interface JoinOptions extends NewBoardOptions {
  /** `10.99.0.1:6443` */
  readonly server: string;
  readonly token: JoinToken;
  readonly voter: boolean;
  /** With `voter`: the machine only votes, and is not a board. */
  readonly voterOnly?: boolean;
  /** For the board's Node when it is made. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** Boards without manifests of their own lack this folder. */
export const defaultStaticPodPath = "/etc/bramble/pods";

export interface RunOptions {
  readonly dataDir: string;
  readonly logLevel: LogLevel;
  /** Past changes that a voter keeps while it leads, from which watches can resume. */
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
  /** At which the board serves Ingresses; 0 for none. */
  readonly ingressPorts: { readonly http: number; readonly https: number };
  /** Manifests of pods that the board runs without the API: a folder and a web address. */
  readonly staticPods: { readonly path?: string; readonly url?: string };
  /** How the board keeps memory and disk space free. */
  readonly upkeep: UpkeepSettings;
  /** The file and the level of a voter's audit log; none by default. */
  readonly audit?: { readonly file: string; readonly level: AuditLevel };
}

/** The facts about this machine that settings are checked against. A fact that this user may not read is absent. */
export interface SettingsFacts {
  readonly board?: { readonly ports: BoardPorts; readonly isVoter: boolean; readonly hasSharedBroker: boolean };
  /** Set if the data directory has no fleet. `fleetIn` is the default directory, if that one has a fleet. */
  readonly noFleet?: { readonly message: string; readonly fleetIn?: string };
  /** Why the board's identity cannot be read. */
  readonly dataFault?: string;
  /** Why the audit log cannot be written. */
  readonly auditFault?: string;
  readonly memoryBytes?: number;
  /** The size of the data directory's disk. */
  readonly storageBytes?: number;
}

/** The planned or current settings of the board. On a member of a fleet, the fleet's settings take precedence. */
export interface DoctorOptions extends Omit<NewBoardOptions, "address"> {
  readonly podCidr: string;
  /** `defaultServiceCidr` unless given. */
  readonly serviceCidr?: string;
  /** Whether to apply safe fixes. */
  readonly fix: boolean;
}

export interface FirstBootOptions {
  readonly dataDir: string;
  /** Where the boot partition is mounted, writable. */
  readonly bootDir: string;
}

export interface ResetOptions {
  readonly dataDir: string;
  /** Keeps the board's identity and volumes, and removes only pods and networks. */
  readonly keepsData?: boolean;
  /** Keeps the pods' containers, with their files and volumes. */
  readonly keepsPods?: boolean;
}

export type LeaveOptions = Pick<ResetOptions, "dataDir" | "keepsPods">;

export interface EngineChoice {
  readonly engine: EngineName;
  /** The user allows the board's pods to be stopped for the change. */
  readonly isConfirmed: boolean;
}

export interface UninstallOptions {
  readonly dataDir: string;
  /** Also deletes the data directory, including volumes. */
  readonly purge: boolean;
}

/** The Node of the board that asks. */
export interface OwnNode {
  readonly fleet: string;
  readonly node: string;
  readonly voter: boolean;
  readonly voterOnly?: boolean;
  /** The voter that answered, `10.99.0.1:6443`. */
  readonly server: string;
  readonly ready: boolean;
  /** Why, where the Node says so. */
  readonly reason: string;
  /** Present only if requested, and if the voter is recent enough and ready to provide it. */
  readonly overview?: Overview | undefined;
}

/** Another board, as this board's WireGuard interface shows it. */
export interface MeshPeerStatus {
  /** The board's name, or its public key if bramble has not run since the board started. */
  readonly node: string;
  /** The board that forwards packets to this one; absent if they go there directly. */
  readonly via?: string;
  /** The address of its last packet. */
  readonly endpoint?: string;
  /** RFC 3339; absent before the first handshake. */
  readonly lastHandshake?: string;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export const defaultPodCidr = "10.42.0.0/16";
export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];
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
}

export interface AdministratorFiles {
  readonly dataDir: string;
  /** Instead of the one in the data directory. */
  readonly kubeconfig?: string;
  /** The files in `KUBECONFIG`, used unless `kubeconfig` or `dataDir` was chosen. */
  readonly kubeconfigList?: string;
  /** Instead of the current one. */
  readonly context?: string;
}

export interface FleetConnection {
  /** The API as the user of the kubeconfig, by default the administrator. */
  readonly api: ApiTransport;
  /** Streams the answer of an endpoint, which may be endless. Throws `ApiError`. */
  text(path: string, query: Readonly<Record<string, string>>, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** The fleet's name. */
  readonly fleet: string;
  /** As administrator, asking this voter, `10.99.0.2:6443`. */
  at(server: string): ApiTransport;
  /** The default namespace of commands. */
  readonly namespace: string;
  /** 64 hex digits. */
  readonly caSha256: string;
  /** Where boards join, `10.99.0.1:6443`. */
  readonly server: string;
}

/** A program to run in a pod, joined to the terminal of this process. */
export interface ExecRequest {
  readonly namespace?: string;
  readonly pod: string;
  readonly container?: string;
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

/** The header of a snapshot file. */
export interface SnapshotSummary {
  readonly fleet: string;
  /** The voter that wrote it. */
  readonly voter: string;
  /** RFC 3339. */
  readonly time: string;
  /** Of bramble. */
  readonly version: string;
  readonly revision: number;
  readonly appliedIndex: number;
  readonly bytes: number;
  /** Of the state in it. */
  readonly sha256: string;
  /** How many there are of each resource, `apps/daemonsets`. */
  readonly objects: Readonly<Record<string, number>>;
}

export interface RestoreOptions extends NewBoardOptions {
  readonly path: string;
  /** Another name than the snapshot's, for a copy beside the fleet that it was taken of. */
  readonly fleet?: string;
}

export interface RestoredFleet extends NewBoard {
  readonly snapshotRevision: number;
  /** Where its own revisions go on. */
  readonly revision: number;
  /** The administrator's, newly made. */
  readonly kubeconfig: string;
}

/** The actions that need a board with Linux. */
export interface BoardActions {
  init(options: InitOptions): Promise<NewBoard>;
  join(options: JoinOptions): Promise<NewBoard>;
  /** Sets up a board that was started from a flashed card, and joins its fleet, retrying without limit. */
  firstBoot(options: FirstBootOptions, progress: (line: string) => void): Promise<void>;
  /** Changes nothing, and never rejects. */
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
  /**
   * Lets the fleet refuse this board's certificate and delete its Node, then resets the board. `progress` is called
   * before each step.
   */
  leave(options: LeaveOptions, progress: (line: string) => void): Promise<void>;
  /** Removes the program from the machine, after everything that it created. `progress` is called before each step. */
  uninstall(options: UninstallOptions, progress: (line: string) => void): Promise<void>;
  chosenEngine(): Promise<EngineName>;
  /** `progress` is called before each step. */
  chooseEngine(choice: EngineChoice, progress: (line: string) => void): Promise<void>;
  /** Throws where no voter answers. */
  ownNode(dataDir: string, options?: { readonly withOverview: boolean }): Promise<OwnNode>;
  /** The health table of the local bramble process; undefined if none runs. Needs no voter. */
  ownHealth(dataDir: string): Promise<readonly HealthRow[] | undefined>;
  /** Problems with the manifests of this board's static pods; needs no voter. */
  staticPodProblems(dataDir: string): Promise<readonly string[]>;
  /** Needs root, and no voter. */
  meshPeers(): Promise<readonly MeshPeerStatus[]>;
  /** Needs root, but neither a voter nor a running bramble. */
  localPods(dataDir: string, warn: (line: string) => void): Promise<LocalPods>;
  /** Creates the fleet again from a file, with this board as its only voter. */
  restoreSnapshot(options: RestoreOptions, progress: (line: string) => void): Promise<RestoredFleet>;
}

/** Each throws `UsageError` for a problem that a person can solve, and then has changed nothing. */
export interface CliActions extends BoardActions {
  hasFleet(dataDir: string): Promise<boolean>;
  /** Undefined unless this machine is a board of the fleet that `files` name. */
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
  /** Resolves with the program's exit code. Throws `ApiError` where it could not be started. */
  exec(files: AdministratorFiles, request: ExecRequest): Promise<number>;
  kubeconfig(files: AdministratorFiles): Promise<{ readonly path: string; readonly text: string }>;
}

/** The terminal, clock and random numbers of the process. */
export interface CliContext {
  readonly version: string;
  /** Whether to print stack traces of errors. */
  readonly debug: boolean;
  /** Cryptographic: tokens are drawn from it. */
  readonly random: Random;
  /** Whether systemd runs here and has the unit of bramble. */
  hasService(): boolean;
  nowMs(): number;
  pause(delayMs: number): Promise<void>;
  /** Aborted when the user interrupts the command. */
  readonly signal: AbortSignal;
  /** Runs an action that cleans up after itself: if the user interrupts it, `signal` aborts, and it may still finish. */
  interruptible<T>(action: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** The width of standard error if it is a terminal, where a line can be redrawn. */
  readonly terminalColumns?: number | undefined;
  /** Whether the user answers yes. False without a terminal. */
  ask?(question: string): Promise<boolean>;
  /** `text` ends with a newline. */
  out(text: string): void;
  err(text: string): void;
}
