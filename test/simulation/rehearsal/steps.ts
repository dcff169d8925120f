/** The words of a rehearsal: what users do, and what happens to their boards. A story is a list of such steps. */
import type { Kill } from "./stage.ts";

/** `plain`: no copies. `copied`: one copy, by the StorageClass. `ssd`: the same, on a second disk. */
export type Storage = "plain" | "copied" | "ssd";

/** A Deployment of one pod, or a Compose project, in a namespace of its name. */
export interface Application {
  readonly name: string;
  readonly claims: readonly string[];
  readonly storage: Storage;
  /** The claims have `bramble.io/promote-after`. */
  readonly promotesItself: boolean;
  /** It has the default strategy, which starts a new pod beside the old one, and takes patch releases by itself. */
  readonly updatesItself?: boolean;
  /** A Compose project: a database has the first claim, and the service `app` has the others and writes to all. */
  readonly isProject?: boolean;
  /** Like a database, it writes at each start, and takes seconds for a last write at its end. */
  readonly endsSlowly?: boolean;
  /** Another board of its site takes it over without the leader. */
  readonly hasStandby?: boolean;
}

/** A board by its part in the application's data, so that a step keeps its meaning when earlier ones are left out. */
export type Role = "home" | "keeper" | "other";

export type Command =
  | { readonly type: "create" | "write" | "deleteClaims" | "deleteNamespace" }
  | { readonly type: "retain" | "deleteVolumes" | "createVolumes" | "recreateClass" }
  | { readonly type: "setCopies"; readonly copies: number }
  | { readonly type: "move" | "drain"; readonly board: Role }
  | { readonly type: "promote"; readonly isForced: boolean }
  | { readonly type: "restoreTrash" | "emptyTrash" | "adopt" | "startEmpty" | "backUp" | "restoreBackup" }
  | { readonly type: "followAdvice" }
  | { readonly type: "wait"; readonly time: "copy" | "trash" };

/** These need a stage with `Upheavals`. */
export type Upheaval =
  | { readonly type: "cloneCard" | "retire" | "fillDisk"; readonly board: Role }
  | { readonly type: "putCloneBack"; readonly isCutOff: boolean }
  | { readonly type: "saveFleet" | "loseMajority" }
  /** Without `keepsBoards`, the user forgets to name the boards that have survived. */
  | { readonly type: "restoreFleet"; readonly keepsBoards: boolean }
  /** All boards lose their way to the voter, or have power again without it. */
  | { readonly type: "siteAway" | "powerBack" }
  /** That board reaches the voter a while before the others. */
  | { readonly type: "siteBack"; readonly board: Role }
  | { readonly type: "deletePodsByForce" };

/** These need such a stage too. */
export type Operation =
  | { readonly type: "suspend" | "resume" | "save" | "undo" | "returnData" }
  /** Without `deletesFirst`, the old workload goes a moment after the new one has come, as with `apply --prune`. */
  | { readonly type: "rename"; readonly deletesFirst: boolean }
  | { readonly type: "restore"; readonly to?: Role }
  | { readonly type: "deleteApplication" | "restoreApplication" | "promoteBoard" }
  /** The new version migrates the data at its start. A broken one then crashes, and is undone. */
  | { readonly type: "update"; readonly isBroken: boolean }
  /** Ends a command of the next step. With `isRepeated`, the user types it again at once. */
  | ({ readonly type: "kill"; readonly isRepeated: boolean } & Kill);

/** Two people type, the second a moment after the first. */
export interface Pair {
  readonly type: "atOnce";
  readonly first: Command | Operation;
  readonly second: Command | Operation;
  readonly afterMs: number;
}

export type Interruption = "power" | "cable" | "leader";

export type Accident =
  | { readonly type: "powerCut" | "reboot" | "cutOff" | "deadCard" | "loseDisk" | "lateDisk"; readonly board: Role }
  | { readonly type: "loseDirectory" | "loseTrashEntry" | "damageMarker" | "newLeader" | "reflash" | "repair" }
  | { readonly type: "damageCopy"; readonly how: "remove" | "truncate" | "overwrite" }
  | { readonly type: "clockJump"; readonly board: Role; readonly to: "next year" | "1970" }
  /** Strikes in the middle of whatever the board does next, before that many further changes of its disk. */
  | { readonly type: "ambush"; readonly board: Role; readonly by: Interruption; readonly changes: number };

export type Deed = Command | Accident | Upheaval | Operation | Pair;
export type Step = Deed & { readonly app: Application };

const accidentTypes: Readonly<Record<Accident["type"], true>> = {
  powerCut: true,
  reboot: true,
  cutOff: true,
  deadCard: true,
  loseDisk: true,
  lateDisk: true,
  loseDirectory: true,
  loseTrashEntry: true,
  damageMarker: true,
  newLeader: true,
  reflash: true,
  repair: true,
  damageCopy: true,
  clockJump: true,
  ambush: true,
};

const upheavalTypes: Readonly<Record<Upheaval["type"], true>> = {
  cloneCard: true,
  putCloneBack: true,
  retire: true,
  fillDisk: true,
  saveFleet: true,
  restoreFleet: true,
  loseMajority: true,
  siteAway: true,
  powerBack: true,
  siteBack: true,
  deletePodsByForce: true,
};

const operationTypes: Readonly<Record<Operation["type"], true>> = {
  suspend: true,
  resume: true,
  rename: true,
  save: true,
  restore: true,
  update: true,
  undo: true,
  returnData: true,
  kill: true,
  deleteApplication: true,
  restoreApplication: true,
  promoteBoard: true,
};

export function isOperation(step: Deed): step is Operation {
  return step.type in operationTypes;
}

export function isAccident(step: Deed): step is Accident {
  return step.type in accidentTypes;
}

export function isUpheaval(step: Deed): step is Upheaval {
  return step.type in upheavalTypes;
}
