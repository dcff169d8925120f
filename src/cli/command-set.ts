/**
 * The interface by which a feature adds commands to `bramble`, or steps to existing ones. See
 * `daemon/lists/commands.ts`.
 */

import type { Command, Option } from "commander";
import type { ApiPlace } from "#api/api-path.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import type { AnswerPart } from "./answer.ts";
import type { CliActions, CliContext, FleetConnection } from "./cli-actions.ts";
import type { ApplicationCommands } from "./objects/application-words.ts";
import type { ApplyStep, InputFormat, ReadKustomization } from "./objects/input-format.ts";
import type { KindCommands } from "./objects/kind-commands.ts";
import type { Flags } from "./objects/object-options.ts";
import type { ObjectSession } from "./objects/object-session.ts";

/** Loads the capabilities' additions. Everyday commands load at most the kinds. */
export interface CommandLists {
  readonly loadSets: () => Promise<readonly CommandSet[]>;
  readonly loadKinds: () => Promise<readonly KindCommands[]>;
}

export interface CommandSet<Own extends object = object> {
  /** The local actions of the commands. Each action loads its code when it is called; tests replace them. */
  readonly actions?: Own;
  /** The ClusterRole that lets a user read a resource, by the resource's plural. A refusal names that role. */
  readonly readerRoles?: Readonly<Record<string, string>>;
  extend(actions: CliActions & Own, io: CliContext): CliExtension;
}

/** Where new commands appear in `bramble --help`. `underBoards` adds subcommands to `bramble boards`. */
export type HelpPlace =
  | "afterDoctor"
  | "afterToken"
  | "afterTelemetry"
  | "underBoards"
  | "afterSnapshot"
  | "afterAnnotate"
  | "afterResume"
  | "afterUncordon"
  | "afterExec"
  | "beforeCompletion";

export interface CliExtension {
  readonly commands?: Partial<Record<HelpPlace, (program: Command) => void>>;
  /** The reader for the files of `apply`, `diff` and `delete`. If several extensions set one, the first is used. */
  readonly inputFormat?: InputFormat;
  /** Gives `apply`, `diff` and `delete` the option `-k`. */
  readonly readKustomization?: ReadKustomization;
  /** Looks at each object before `apply` sends it. If several extensions set one, the first is used. */
  readonly applyStep?: ApplyStep | undefined;
  /** Runs before `delete` deletes any of these objects of built-in kinds. If several extensions set one, the first is used. */
  readonly beforeDeletion?: ((session: ObjectSession, places: readonly ApiPlace[]) => Promise<void>) | undefined;
  /** Lets `delete`, `edit`, `suspend` and `resume` take an application. */
  readonly applications?: ApplicationCommands | undefined;
  readonly beforeBoardRemoval?: CommandStep<BoardRemoval>;
  readonly afterBoardRemoval?: CommandStep<BoardRemoval>["run"];
  /** Runs before `reset`, `leave` and `uninstall --purge` change anything, unless `--keep-data` is given. */
  readonly beforeDataDeletion?: CommandStep<{ readonly dataDir: string }>;
  /** A section of `bramble status` on a board, from the board's own files. It is shown without a voter too. */
  readonly boardStatusSection?: (dataDir: string) => Promise<AnswerPart | undefined>;
  /** A section of `bramble status`, below the applications. */
  readonly statusSection?: (overview: Overview) => AnswerPart | undefined;
  /** A section of `bramble status` on a board that gets no answer from its fleet. */
  readonly statusWithoutFleet?: (dataDir: string) => Promise<AnswerPart | undefined>;
}

interface BoardRemoval {
  readonly fleet: FleetConnection;
  readonly board: string;
}

export interface CommandStep<Subject> {
  /** An option that this step adds to the command. */
  readonly option?: Option;
  run(subject: Subject, flags: Flags): Promise<void>;
}
