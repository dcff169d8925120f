import { z } from "zod";
import { count, define, definitionPrefix, flag, int32, int64, requiredText, text } from "#api/meta/schema.ts";
import { upgradeSteps } from "./orders.ts";

const prefix = definitionPrefix.bramble;

/** The name of the voters' stage. No stage of a RolloutPolicy can have this name. */
export const votersStage = "Voters";

const boardSchema = define(
  `${prefix}.UpgradeBoard`,
  "The progress of one board.",
  {
    name: requiredText,
    stage: text,
    from: text,
    file: text,
    state: z.enum([
      "Checking",
      "Refused",
      "Skipped",
      "Away",
      "Waiting",
      "Fetching",
      "Staging",
      "Switching",
      "Done",
      "Failed",
      "Returned",
      "Missing",
    ]),
    reason: z.enum(["Busy", "OnRequest"]).optional(),
    message: text,
    step: z.enum(upgradeSteps).optional(),
    order: count,
  },
  {
    from: "The version that the board had.",
    file: "The file of the release that is for this board.",
    state:
      "`Failed`: the release could not be installed. `Returned`: it did not pass its trial, or kept crashing afterwards. `Missing`: the board has not come back from its restart.",
    reason:
      '`Busy`: the board waits, because a container says "not now". `OnRequest`: it is skipped only while `spec.skip` names it.',
    step: "The last step that the board may perform.",
    order: "Counts the changes of `step`. The board's answer names the one that it has seen.",
  },
);
export type UpgradeBoard = z.infer<typeof boardSchema>;

const stageSchema = define(`${prefix}.UpgradeStage`, "A stage of boards that are not voters.", {
  name: requiredText,
  passed: flag,
});
export type UpgradeStage = z.infer<typeof stageSchema>;

export const upgradeStatusSchema = define(
  `${prefix}.UpgradeStatus`,
  "The progress of the upgrade.",
  {
    phase: z
      .enum(["Checking", "Refused", "Running", "Paused", "Stopped", "Complete", "GoingBack", "Undone"])
      .optional(),
    message: text,
    isBetweenTurns: flag,
    observedGeneration: int64,
    attempt: int32,
    back: flag,
    approval: text,
    stages: z.array(stageSchema).optional(),
    boards: z.array(boardSchema).optional(),
  },
  {
    phase: "`Refused`: a check has failed, and nothing has changed. `Stopped`: the release has failed on a board.",
    message: "What the upgrade waits for, or why it has ended.",
    isBetweenTurns: "Whether it waits only for the boards whose turn it is, and not for a person, a stage or an hour.",
    attempt: "The attempt that the boards' states belong to.",
    back: "Whether the boards' states describe a rollback.",
    approval: "The stage that is waiting for approval.",
    stages: "The stages, in order. The voters are upgraded after the last one.",
    boards: "The boards that the fleet had when the upgrade began, in their order.",
  },
);
export type UpgradeStatus = z.infer<typeof upgradeStatusSchema>;

/** Whether the upgrade can still continue, by itself or after `resume`. Another upgrade must then wait. */
export function isUpgradeInProgress({ phase = "Checking", boards = [] }: UpgradeStatus): boolean {
  const hasEnded = ["Refused", "Stopped", "Complete", "Undone"].includes(phase);
  return !hasEnded || boards.some(({ state }) => state === "Switching");
}

/** Whether the upgrade has begun, and the board's stage has not passed yet. Voters are in no such stage. */
export function isBoardWatched({ phase, back, stages = [] }: UpgradeStatus, stage: string | undefined): boolean {
  const hasBegun = phase === "Running" || phase === "Paused" || phase === "Stopped";
  return hasBegun && !back && stages.some(({ name, passed }) => name === stage && !passed);
}

export function countDoneBoards({ boards = [] }: UpgradeStatus): { readonly done: number; readonly total: number } {
  const taking = boards.filter(({ state }) => state !== "Skipped");
  return { done: taking.filter(({ state }) => state === "Done").length, total: taking.length };
}

/** Returns a text such as `3 of 5`. */
export function formatDoneCount(status: UpgradeStatus): string {
  const { done, total } = countDoneBoards(status);
  return `${done} of ${total}`;
}

/** Returns advice for the user if the upgrade is refused or stopped. */
export function upgradeRemedy({ phase, back }: UpgradeStatus): string | undefined {
  if (phase === "Refused") return "Nothing has changed. Remove the cause, then run: bramble upgrade resume";
  if (phase !== "Stopped") return undefined;
  const again = "Try again with bramble upgrade resume, or go on without a board with resume --skip BOARD";
  return back ? again : `${again}; bramble upgrade back undoes the upgrade on all boards`;
}
