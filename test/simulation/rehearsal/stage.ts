/** What a rehearsal needs of a fleet. The simulation and the lab each provide it. */
import type { Interruption } from "./steps.ts";

/** The files of each claim, with their content. */
export type Found = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** What the applications themselves tell. `instance` is one start of a container. */
export type Observation =
  | {
      readonly type: "start";
      readonly instance: string;
      readonly namespace: string;
      readonly board: string;
      /** It only looks at a claim, for the user. */
      readonly isReader: boolean;
      /** The board cannot have heard of anything that the fleet has decided meanwhile. */
      readonly isCutOff: boolean;
      readonly found: Found;
      /** The patch number of its image. */
      readonly version?: number;
      /** The board of each claim, if that may be another one than its own. */
      readonly boards?: Readonly<Record<string, string>>;
      /** The boards that its own board reaches. */
      readonly reachable?: readonly string[];
    }
  | {
      /** A container has got a directory that another one still writes to. */
      readonly type: "overlap";
      readonly namespace: string;
      readonly claim: string;
      readonly board: string;
    }
  | {
      /** The file is flushed. */
      readonly type: "write";
      readonly instance: string;
      readonly claim: string;
      readonly file: string;
      readonly atMs: number;
    };

export type Start = Extract<Observation, { type: "start" }>;

export interface Answer {
  readonly isOk: boolean;
  /** Standard output, then standard error. */
  readonly text: string;
  /** It was killed or interrupted, so nobody knows how much of its work is done. */
  readonly wasKilled?: boolean;
}

/** Ends a command so many requests, messages and changes of files after its first write to the fleet. */
export interface Kill {
  readonly by: "SIGKILL" | "Ctrl-C";
  readonly calls: number;
}

/** What `bramble volume save` has written. */
export interface Archive {
  readonly files: Readonly<Record<string, string>>;
  /** An application wrote to the claim while it was read. */
  readonly hasChanged: boolean;
}

export interface Times {
  /** Until the fleet has reacted to a change. */
  readonly reactMs: number;
  /** Until a pod has started, if it can. */
  readonly startMs: number;
  readonly copyIntervalMs: number;
  readonly promoteAfterMs: number;
  readonly trashMs: number;
  /** By how much the rehearsal's own readings of time may be off. */
  readonly slackMs: number;
}

export interface Stage {
  /** Those that hold data. */
  readonly boards: readonly string[];
  readonly times: Times;
  readonly hasBackups: boolean;
  /** The `path` of a StorageClass for the boards' second disks. */
  readonly ssdPath: string;
  /** Where commands run. */
  readonly workingDirectory: string;
  /** The true time, whatever the boards' clocks say. */
  nowMs(): number;
  /** Lets time pass; less of it if `isDone`. */
  pass(durationMs: number, isDone?: () => boolean): Promise<void>;
  /** Only a stage with upheavals gets a `kill`. */
  bramble(line: string, kill?: Kill): Promise<Answer>;
  /** `delete`, `annotate` and `uncordon`. */
  kubectl(line: string): Promise<Answer>;
  /** Undefined if there is no such object. */
  get(path: string): Promise<unknown>;
  /** False if the API refuses it. */
  create(collection: string, object: object): Promise<boolean>;
  patch(path: string, patch: object): Promise<void>;

  /** How a pod with these claims becomes the application, or a reader. */
  podSpec(namespace: string, claims: readonly string[], isReader: boolean, endsSlowly?: boolean): object;
  /** Each running instance of the application writes to its claims. */
  write(namespace: string): Promise<void>;
  /** All so far. */
  observations(): readonly Observation[];

  /** False if the fleet would lose its majority without the board. */
  maySpare(board: string): boolean;
  hasPower(board: string): boolean;
  cutPower(board: string): Promise<void>;
  powerOn(board: string, hasSsd: boolean): Promise<void>;
  /** Does nothing if the disk is mounted. */
  mountSsd(board: string): Promise<void>;
  setCable(board: string, isPlugged: boolean): Promise<void>;
  /** For a board without power. */
  eraseCard(board: string): Promise<void>;
  /** Removes the board from the fleet, and joins its erased card under the same name. */
  joinAnew(board: string): Promise<void>;
  /** The directory of volumes on that disk, as this process reaches it. */
  volumesOn(board: string, disk: "card" | "ssd"): string;
  changeLeader(): Promise<void>;
  /** False if a board's clock cannot be set. */
  setClock(board: string, nowMs: number): boolean;
  /** Calls `onStrike` when it happens. A later ambush, or `undefined`, replaces it. */
  ambush(ambush: Ambush | undefined): void;
  /** Only the simulation has these. `test/lab/newest-data.lab.test.ts` plays them on real boards. */
  readonly upheavals?: Upheavals;
}

/** What turns a card or the fleet back in time, changes an application's program, or takes a site away. */
export interface Upheavals {
  /** For a board without power. The result puts the clone back, also without power. */
  cloneCard(board: string): () => void;
  /** As `bramble reset --keep-data`, for a board without power. */
  resetKeepingData(board: string): void;
  /** From now on, the board's disks are 92 % full. */
  fillDisks(board: string): void;
  saveFleet(): Promise<SavedFleet>;
  stopVoter(): void;
  /** Gives the stopped voter this state, amended as by a restore, and starts it. */
  restoreFleet(saved: SavedFleet, keepsBoards: boolean): Promise<void>;
  startLeaderPart(part: LeaderPart): void;
  /** Without its uplink, a board reaches the other boards, but no voter. */
  setUplink(board: string, hasUplink: boolean): void;
  readArchive(path: string): Archive;
  /** Adds the next patch release to the registry, and returns its number. */
  publish(isBroken: boolean): number;
}

/** Controllers that most stories leave out, to save time. An update waits for those of rollouts. */
export type LeaderPart = "rollouts" | "compose" | "sites";

/** The voter's keys and values. */
export type SavedFleet = ReadonlyMap<string, string>;

export interface Ambush {
  readonly board: string;
  readonly by: Interruption;
  readonly changes: number;
  readonly onStrike: () => void;
}

/** A version of the application creates this file in each claim at its first start. Earlier versions cannot use such data. */
export function schemaFileOf(version: number): string {
  return `schema-${version}`;
}

/** What an application writes into a file. */
export function contentOf(namespace: string, claim: string, file: string): string {
  return `${namespace}/${claim}/${file}`;
}
