/**
 * Makes the story of a seed. Steps drawn evenly would mostly be refused, so a story has a theme: a few acts, each of which is
 * one of several steps that make sense there. Acts may be left out, and any other step may come between them.
 */
import { type Random, seededRandom } from "#lib/random.ts";
import type { Accident, Application, Deed, Pair, Role, Step, Storage } from "./steps.ts";

type Act = readonly Deed[];

type OnBoard =
  | "move"
  | "drain"
  | "powerCut"
  | "reboot"
  | "cutOff"
  | "deadCard"
  | "loseDisk"
  | "lateDisk"
  | "cloneCard"
  | "retire"
  | "fillDisk";

const on = (type: OnBoard, ...boards: Role[]): Act => boards.map((board) => ({ type, board }));

const write: Act = [{ type: "write" }];
const waitForCopy: Act = [{ type: "wait", time: "copy" }];
const waitForTrash: Act = [{ type: "wait", time: "trash" }];
const repair: Act = [{ type: "repair" }, { type: "repair" }, { type: "reflash" }];
const promote: Act = [{ type: "promote", isForced: false }];
const deletion: Act = [{ type: "deleteClaims" }, { type: "deleteNamespace" }];
const absence: Act = [...on("powerCut", "home"), ...on("cutOff", "home", "home")];
const loss: Act = [{ type: "loseDirectory" }, ...on("deadCard", "home"), ...on("loseDisk", "home")];
const departure: Act = [...on("move", "keeper", "keeper", "other"), ...on("drain", "home")];
const settings: Act = [
  { type: "recreateClass" },
  { type: "recreateClass" },
  ...[0, 1, 2].map((copies) => ({ type: "setCopies", copies }) as const),
];
const damage: Act = (["remove", "truncate", "overwrite"] as const).map((how) => ({ type: "damageCopy", how }));
const clocks: Act = (["home", "keeper"] as const).flatMap((board) =>
  (["next year", "1970"] as const).map((to) => ({ type: "clockJump", board, to }) as const),
);
const mishap: Act = [
  ...on("reboot", "home", "keeper"),
  ...on("lateDisk", "home", "keeper"),
  ...on("powerCut", "keeper"),
  ...on("cutOff", "keeper"),
  ...on("deadCard", "keeper"),
  ...on("loseDisk", "keeper"),
  { type: "damageMarker" },
  { type: "damageMarker" },
  { type: "newLeader" },
  ...clocks,
];
const wayBack: Act = [{ type: "restoreTrash" }, { type: "adopt" }, { type: "startEmpty" }];
const backups: Act = [{ type: "backUp" }, { type: "restoreBackup" }];
const anything: Act = [
  ...[
    write,
    write,
    waitForCopy,
    repair,
    promote,
    deletion,
    absence,
    loss,
    departure,
    settings,
    damage,
    mishap,
    wayBack,
  ].flat(),
  { type: "promote", isForced: true },
  { type: "emptyTrash" },
  { type: "create" },
];

interface Theme {
  readonly storages: readonly Storage[];
  readonly acts: readonly Act[];
  readonly needsBackups?: true;
  readonly updatesItself?: true;
  /** What its application may be like. */
  readonly forms?: readonly Partial<Application>[];
  /** Its commands are often killed. */
  readonly hasKills?: true;
}

const withCopies: readonly Storage[] = ["copied", "copied", "ssd"];
const any: readonly Storage[] = ["plain", "plain", "copied", "ssd"];

const themes: readonly Theme[] = [
  // A board is away, and the application goes on without it.
  { storages: withCopies, acts: [write, absence, write, [...promote, ...waitForCopy], write, [...repair, ...loss]] },
  // The data changes its board.
  {
    storages: [...withCopies, "plain"],
    acts: [[...damage, ...write, ...mishap.slice(0, 2)], departure, write, [...departure, ...loss]],
  },
  // The original is destroyed.
  { storages: any, acts: [write, loss, repair, [...promote, ...promote, ...wayBack], write] },
  // Only a copy is left, and the user does something else first.
  { storages: withCopies, acts: [loss, repair, [...settings, ...settings, ...mishap.slice(0, 4)], waitForTrash] },
  // A slip.
  {
    storages: any,
    acts: [
      write,
      deletion,
      [...mishap, ...on("deadCard", "home", "home"), { type: "create" }, { type: "create" }],
      [{ type: "restoreTrash" }, { type: "restoreTrash" }, { type: "emptyTrash" }],
      write,
    ],
  },
  // The user wants to keep the data beyond its objects.
  {
    storages: any,
    acts: [
      [{ type: "retain" }],
      deletion,
      [{ type: "deleteVolumes" }],
      [...waitForTrash, { type: "emptyTrash" }],
      [{ type: "createVolumes" }, { type: "adopt" }],
    ],
  },
  // No plan at all.
  { storages: any, acts: [anything, anything, anything, anything, anything] },
  {
    storages: any,
    needsBackups: true,
    acts: [backups.slice(0, 1), write, [...loss, ...deletion], repair, backups.slice(1), write],
  },
];

const advice: Act = [{ type: "followAdvice" }];
const cloneBack: Act = [false, false, true].map((isCutOff) => ({ type: "putCloneBack", isCutOff }));
const saveFleet: Act = [{ type: "saveFleet" }];
const restoreFleet: Act = [
  ...[true, true, false].map((keepsBoards) => ({ type: "restoreFleet", keepsBoards }) as const),
  { type: "loseMajority" },
];
const update: Act = [true, true, false].map((isBroken) => ({ type: "update", isBroken }));

const themesOfUpheavals: readonly Theme[] = [
  // A clone of a card comes back.
  {
    storages: ["plain", "copied", "copied", "ssd"],
    acts: [
      on("cloneCard", "home", "home", "home", "keeper"),
      write,
      [...waitForCopy, ...waitForCopy, ...departure],
      cloneBack,
      write,
      [{ type: "repair" }, ...waitForCopy],
      advice,
    ],
  },
  // The fleet goes back to a state from before a move.
  { storages: any, acts: [saveFleet, departure, write, [...write, ...departure], restoreFleet, write, advice] },
  // The same after a promotion.
  { storages: withCopies, acts: [saveFleet, absence, promote, write, restoreFleet, repair, advice] },
  // A board is removed for good.
  {
    storages: any,
    acts: [
      [{ type: "retain" }, { type: "retain" }, ...absence],
      [...deletion, ...deletion, ...promote],
      [{ type: "repair" }],
      on("retire", "home", "home", "keeper"),
    ],
  },
  // An update migrates the data.
  { storages: any, updatesItself: true, acts: [write, update, write, [...update, ...departure, ...mishap], advice] },
  // A slip on a disk that is nearly full.
  {
    storages: any,
    acts: [on("fillDisk", "home", "home", "keeper"), write, [...deletion, ...departure], wayBack, write],
  },
];

const single = { endsSlowly: true };
const twoClaims = { endsSlowly: true, claims: ["db", "files"] };
const project = { ...twoClaims, isProject: true, promotesItself: false };
const withStandby = { promotesItself: true, hasStandby: true };

const save = { type: "save" } as const;
const restore = { type: "restore" } as const;
const returnData = { type: "returnData" } as const;
const rename: Act = [false, false, true].map((deletesFirst) => ({ type: "rename", deletesFirst }));
const suspend: Act = [{ type: "suspend" }];
const resume: Act = [{ type: "resume" }];
const restores: Act = [restore, restore, { type: "restore", to: "other" }, { type: "restore", to: "keeper" }];
const pairs = (firsts: readonly Pair["first"][], seconds: readonly Pair["second"][]): Act =>
  firsts.flatMap((first) =>
    seconds.flatMap((second) =>
      [0, 3_000, 12_000].map((afterMs) => ({ type: "atOnce", first, second, afterMs }) as const),
    ),
  );
const move = { type: "move", board: "other" } as const;
const twoAtOnce = pairs(
  [save, save, restore, move],
  [save, save, restore, move, { type: "rename", deletesFirst: false }],
);
/** The second begins while the first reads. */
const twoSaves: Act = [{ type: "atOnce", first: save, second: save, afterMs: 12_000 }];

/** Their applications end slowly, and some have several services. */
const themesOfApplications: readonly Theme[] = [
  // A workload or a service gets another name.
  {
    storages: any,
    forms: [single, single, twoClaims, project],
    hasKills: true,
    acts: [rename, write, [...rename, ...departure, { type: "deletePodsByForce" }], write],
  },
  // The data of a stopped application changes its board.
  {
    storages: ["plain", "plain", ...any],
    forms: [twoClaims, twoClaims, project],
    acts: [suspend, departure, [save, ...departure, ...write], resume, write],
  },
  // The board of an application is lost, which may be stopped.
  {
    storages: withCopies,
    forms: [twoClaims, twoClaims, project],
    acts: [
      [...suspend, ...write],
      [...absence, ...on("deadCard", "home")],
      [...promote, { type: "promoteBoard" }],
      resume,
      write,
    ],
  },
  // The wrong application is deleted.
  {
    storages: any,
    forms: [single, twoClaims, project, project],
    hasKills: true,
    acts: [[...write, ...suspend, ...rename], [{ type: "deleteApplication" }], [{ type: "restoreApplication" }], write],
  },
  // An update of one service migrates the database of another.
  {
    storages: any,
    updatesItself: true,
    forms: [project],
    acts: [write, update.slice(0, 1), write, [...update, ...departure, ...mishap.slice(0, 2)], advice],
  },
  // The user wants the data from before an update that has served.
  {
    storages: any,
    updatesItself: true,
    forms: [twoClaims, twoClaims, project],
    hasKills: true,
    acts: [
      [{ type: "update", isBroken: false }],
      [{ type: "undo" }],
      [...write, { type: "loseTrashEntry" }],
      [returnData, returnData, returnData, ...pairs([returnData], [returnData, save]).slice(1, 4)],
      write,
    ],
  },
  // A standby takes over while its site is away, and the user loses patience with the pod.
  {
    storages: ["copied", "copied", "ssd"],
    forms: [withStandby, { ...twoClaims, ...withStandby }],
    acts: [
      [{ type: "siteAway" }],
      [...on("powerCut", "home", "home"), ...on("cutOff", "home")],
      waitForCopy,
      write,
      [{ type: "deletePodsByForce" }],
      [{ type: "powerBack" }],
      (["home", "home", "home", "keeper"] as const).map((board) => ({ type: "siteBack", board })),
      write,
    ],
  },
  // An archive is saved and restored.
  {
    storages: any,
    forms: [single, twoClaims, project],
    hasKills: true,
    acts: [[save], write, [...restores, ...restores, ...loss, ...departure], write, [save, ...restores], write],
  },
  // Two people work on one claim.
  {
    storages: any,
    forms: [single, twoClaims, project],
    hasKills: true,
    acts: [[save], write, twoAtOnce, write, twoSaves],
  },
  // A restore meets a fleet that still looks for the newest data.
  {
    storages: any,
    forms: [single, twoClaims],
    hasKills: true,
    acts: [
      saveFleet,
      departure,
      write,
      [save],
      on("powerCut", "home"),
      restoreFleet,
      [...restores, save],
      repair,
      advice,
    ],
  },
];

export interface StoryOptions {
  readonly hasBackups: boolean;
  /** Then a third of the seeds have a theme of applications, and a third one of upheavals. */
  readonly hasUpheavals?: boolean;
  /** Ends the names of the applications, for several stories in one fleet. */
  readonly suffix?: string;
}

export function inventStory(seed: number, { hasBackups, hasUpheavals, suffix = "" }: StoryOptions): readonly Step[] {
  const random = seededRandom(seed);
  const possible = themes.filter(({ needsBackups }) => hasBackups || !needsBackups);
  const {
    storages,
    acts,
    updatesItself = false,
    forms,
    hasKills,
  } = pick(random, hasUpheavals ? chooseThemes(seed, possible) : possible);
  const app = {
    ...inventApplication(random, `notes${suffix}`, storages),
    updatesItself,
    ...(forms && pick(random, forms)),
  };
  const apps = random.below(8) === 0 ? [app, inventApplication(random, `shop${suffix}`, any)] : [app];
  const steps: Step[] = apps.flatMap((one) => [
    { type: "create", app: one } as const,
    { type: "write", app: one } as const,
  ]);
  if (app.storage !== "plain") steps.push({ type: "wait", time: "copy", app });
  const others = hasBackups ? [...anything, ...backups, ...backups] : anything;
  for (const act of acts) {
    if (random.below(6) === 0) steps.push({ ...pick(random, others), app: pick(random, apps) });
    if (random.below(6) === 0) steps.push({ ...inventAmbush(random), app });
    if (hasKills && random.below(3) === 0) steps.push({ ...inventKill(random), app });
    // A theme of applications needs all of its acts more often than the others do.
    if (random.below(forms === undefined ? 10 : 30) > 0) steps.push({ ...pick(random, act), app });
  }
  return steps;
}

function chooseThemes(seed: number, usual: readonly Theme[]): readonly Theme[] {
  if (seed % 3 === 1) return themesOfApplications;
  return seed % 2 === 1 ? themesOfUpheavals : usual;
}

function inventKill(random: Random): Deed {
  const by = pick(random, ["SIGKILL", "SIGKILL", "Ctrl-C"] as const);
  return { type: "kill", by, calls: random.below(pick(random, [4, 12, 40])), isRepeated: random.below(3) === 0 };
}

function inventApplication(random: Random, name: string, storages: readonly Storage[]): Application {
  const storage = pick(random, storages);
  const claims = random.below(3) === 0 ? ["db", "files"] : ["db"];
  return { name, claims, storage, promotesItself: storage !== "plain" && random.below(4) === 0 };
}

function inventAmbush(random: Random): Accident {
  const board = pick<Role>(random, ["home", "home", "keeper", "keeper", "other"]);
  const by = pick(random, ["power", "power", "power", "cable", "leader"] as const);
  // Most steps make few changes, and a pass of a copy some dozens.
  return { type: "ambush", board, by, changes: random.below(pick(random, [6, 20, 60])) };
}

function pick<T>(random: Random, choices: readonly T[]): T {
  const choice = choices[random.below(choices.length)];
  if (choice === undefined) throw new Error("there is nothing to choose from");
  return choice;
}
