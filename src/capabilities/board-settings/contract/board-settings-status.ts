/** The status of a BoardSettings: the boards by their states, and how far the stages have come. */
import { z } from "zod";
import { conditionSchema } from "#api/meta/condition.ts";
import {
  annotate,
  define,
  definitionPrefix,
  flag,
  int64,
  mapList,
  requiredText,
  text,
  textList,
} from "#api/meta/schema.ts";

const prefix = definitionPrefix.bramble;
const names = z.array(z.string()).default([]);
const oneOf = <const Choices extends readonly string[]>(choices: Choices) =>
  annotate(z.enum(choices), { openapi: { type: "string" } });

/**
 * - `GoneBack`: it has tried the change and undone it. It tries again only for a higher `spec.attempt`.
 * - `Conflict`: another BoardSettings sets one of the same things differently. Neither changes this board.
 * - `Unable`: its system lacks the means. It neither passes nor holds a stage.
 * - `Changed`: it had the settings, and somebody has changed one on the board. A higher `spec.attempt` sets it again.
 * - `OnTrial`: it has made the change, and goes back unless that works.
 * - `AwaitingReboot`: the change takes effect with a reboot, which has been ordered.
 * - `Pending`: it is online, and waits for its stage or its turn.
 * - `Owed`: it is offline, and gets the change when it returns.
 * - `Prepared`: like `Applied`, but it keeps a Wi-Fi network beside the old one, and has not been on it yet.
 * - `Applied`: it has read every setting back from its system.
 */
export const boardStates = [
  "GoneBack",
  "Conflict",
  "Unable",
  "Changed",
  "OnTrial",
  "AwaitingReboot",
  "Pending",
  "Owed",
  "Prepared",
  "Applied",
] as const;
export type BoardState = (typeof boardStates)[number];

/** A board stays in these states until a person acts. */
export const troubledStates: readonly BoardState[] = ["GoneBack", "Conflict", "Unable", "Changed"];

/**
 * Why a board has gone back.
 * - `Refused`: the system did not take a setting, as with a wrong Wi-Fi password.
 * - `Unreachable`: it reached no voter with the change.
 * - `Unhealthy`: it had a new fault with the change.
 * - `NotReadBack`: the system did not show the setting afterwards.
 * - `Interrupted`: it lost power or restarted during the trial.
 */
export const returnReasons = ["Refused", "Unreachable", "Unhealthy", "NotReadBack", "Interrupted"] as const;

const boardGroupSchema = define(
  `${prefix}.BoardSettingsGroup`,
  "Boards that have the same state for the same cause.",
  { state: oneOf(boardStates), reason: oneOf(returnReasons).optional(), message: text, names },
  { reason: "Why the boards have gone back.", message: "The cause, and its remedy." },
);
export type BoardGroup = z.infer<typeof boardGroupSchema>;

const stageSchema = define(
  `${prefix}.BoardSettingsStage`,
  "A stage that has begun.",
  { name: requiredText, boards: names, hasPassed: flag },
  { boards: "The boards that the stage has admitted." },
);

/**
 * - `Blocked`: a Secret is missing or has no valid password, so nothing changes.
 * - `Running`: boards are taking the change.
 * - `Halted`: a stage has failed, or waits for a person.
 * - `Incomplete`: no board is selected, or the remaining ones cannot take the change now.
 * - `Prepared`, `Applied`: every selected board is `Applied`, or `Prepared` at least.
 */
const phases = ["Blocked", "Running", "Halted", "Incomplete", "Prepared", "Applied"] as const;
export type BoardSettingsPhase = (typeof phases)[number];

export const boardSettingsStatusSchema = define(
  `${prefix}.BoardSettingsStatus`,
  "How the boards stand.",
  {
    observedGeneration: int64,
    version: text,
    phase: oneOf(phases).optional(),
    message: text,
    conditions: mapList(conditionSchema, "type").optional(),
    boards: z.array(boardGroupSchema).optional(),
    stages: z.array(stageSchema).optional(),
    approval: text,
    turns: textList,
    attendedVoter: text,
  },
  {
    version: "Changes with the settings and their passwords, which cannot be found from it.",
    message: "The cause of the phase, and its remedy.",
    conditions: "`Applied`: all boards are. `Delivered`: all are Applied or Prepared. `Halted`: a person must act.",
    boards: "All selected boards, by their last known states.",
    approval: "While a stage waits for an approval: the value for the annotation `bramble.io/rollout-approved`.",
    turns: "The boards that may try the change now.",
    attendedVoter: "The fleet's only voter, during its turn, while another board is connected to it.",
  },
);
export type BoardSettingsStatus = z.infer<typeof boardSettingsStatusSchema>;

export function listBoardsIn({ boards = [] }: BoardSettingsStatus, ...states: readonly BoardState[]): string[] {
  return boards.flatMap(({ state, names }) => (states.includes(state) ? names : []));
}

export const stateWords: Readonly<Record<BoardState, string>> = {
  GoneBack: "gone back",
  Conflict: "in conflict",
  Unable: "unable",
  Changed: "changed by hand",
  OnTrial: "on trial",
  AwaitingReboot: "waiting for a reboot",
  Pending: "pending",
  Owed: "owed",
  Prepared: "prepared",
  Applied: "applied",
};

/** Such as `1 gone back, 11 pending`. */
export function summarizeBoards(status: BoardSettingsStatus): string {
  const counts = boardStates.map((state) => ({ state, count: listBoardsIn(status, state).length }));
  return counts.flatMap(({ state, count }) => (count === 0 ? [] : `${count} ${stateWords[state]}`)).join(", ");
}
