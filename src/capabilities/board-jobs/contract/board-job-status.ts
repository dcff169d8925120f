/** The status of a BoardJob: the leader's order to the boards, and the boards by their states. */
import { z } from "zod";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import { conditionSchema } from "#api/meta/condition.ts";
import {
  annotate,
  define,
  definitionPrefix,
  flag,
  int32Value,
  int64,
  int64Value,
  requiredText,
  text,
} from "#api/meta/schema.ts";

const prefix = definitionPrefix.bramble;
const names = z.array(z.string()).default([]);
const oneOf = <const Choices extends readonly string[]>(choices: Choices) =>
  annotate(z.enum(choices), { openapi: { type: "string" } });

export const orderSchema = define(
  `${prefix}.BoardJobOrder`,
  "What the boards follow. The leader makes it from the spec, once the pod has passed admission.",
  {
    revision: int64Value,
    version: requiredText,
    since: requiredText,
    schedule: text,
    timeZone: text,
    startingDeadlineSeconds: int32Value,
    activeDeadlineSeconds: int32Value,
    waitsForDate: flag,
    suspend: flag,
    template: podTemplateSpecSchema,
  },
  {
    revision: "Grows with each change of the order. Boards report the one that they have.",
    version: "The hash of the spec's template.",
    since: "When this schedule began or was resumed. Without a schedule, when this version was ordered.",
    template: "The pod as admission has completed it.",
  },
);
export type BoardJobOrder = z.infer<typeof orderSchema>;

/**
 * - `Refused`: the namespace's quota has no room for its pod.
 * - `Unaware`: it has not confirmed the present order, and follows an earlier one if it has one.
 * - `Held`: its stage has not begun.
 * - `Waiting`: it lacks something that it needs for a run, such as an image or the date.
 * - `Ready`: it follows the order, and its last run, if any, has succeeded. Without a schedule, its run has not ended.
 * - `Succeeded`: only without a schedule.
 * - `Failed`: its last run has failed, timed out or was interrupted.
 * - `Missed`: its last run was not started.
 */
export const boardStates = ["Failed", "Missed", "Refused", "Waiting", "Unaware", "Held", "Ready", "Succeeded"] as const;
export type BoardState = (typeof boardStates)[number];

const boardGroupSchema = define(
  `${prefix}.BoardJobGroup`,
  "Boards that have the same state for the same cause.",
  { state: oneOf(boardStates), message: text, isOverdue: flag, names },
  {
    message: "The cause. It has no output of pods.",
    isOverdue: "The state is the leader's verdict: the boards had not taken the job by its starting deadline.",
  },
);
export type BoardGroup = z.infer<typeof boardGroupSchema>;

const stageSchema = define(
  `${prefix}.BoardJobStage`,
  "A stage that has begun.",
  { name: requiredText, boards: names, hasPassed: flag },
  { boards: "The boards that may run the version." },
);

/**
 * - `Scheduled`, `Suspended`: as the spec says.
 * - `Refused`: admission or a quota forbids the pod, so no runs start.
 * - `Running`: without a schedule, some boards have yet to run it.
 * - `Halted`: a stage has failed, or waits for a person.
 * - `Complete`: every selected board has succeeded.
 * - `Failed`: a board has not succeeded, and all others have ended their runs or are offline.
 */
const phases = ["Scheduled", "Suspended", "Refused", "Running", "Halted", "Complete", "Failed"] as const;
export type BoardJobPhase = (typeof phases)[number];

export const boardJobStatusSchema = define(
  `${prefix}.BoardJobStatus`,
  "How the boards stand. A scheduled run that succeeds changes nothing here; the subresource `runs` lists it.",
  {
    observedGeneration: int64,
    phase: oneOf(phases).optional(),
    message: text,
    order: orderSchema.optional(),
    stages: z.array(stageSchema).optional(),
    approval: text,
    boards: z.array(boardGroupSchema).optional(),
    leaving: z.array(z.string()).optional(),
    conditions: z.array(conditionSchema).optional(),
  },
  {
    message: "The cause of the phase, and its remedy.",
    stages: "Only for a job without a schedule that names a rollout policy. Other boards do not start it.",
    approval: "While a stage waits for an approval: the value for the annotation `bramble.io/rollout-approved`.",
    boards: "All selected boards, by their last known states.",
    leaving: "Offline boards that are no longer selected. They may go on with their runs until they return.",
    conditions: "`Complete` or `Failed` while the job has that phase, as for a Job.",
  },
);
export type BoardJobStatus = z.infer<typeof boardJobStatusSchema>;

export function listBoardsIn({ boards = [] }: BoardJobStatus, ...states: readonly BoardState[]): string[] {
  return boards.flatMap(({ state, names }) => (states.includes(state) ? names : []));
}

/** The boards whose slices have the order. */
export function listOrderedBoards({ order, boards = [] }: BoardJobStatus): string[] {
  if (order === undefined) return [];
  return boards.flatMap(({ state, names }) => (state === "Refused" ? [] : names));
}

/** The boards that may start further runs unless they hear of a change. */
export function listBoardsThatMayRun(status: BoardJobStatus): string[] {
  const { order, leaving = [] } = status;
  if (order?.suspend) return [...leaving, ...listBoardsIn(status, "Unaware")];
  const owing = [...leaving, ...listBoardsIn(status, "Unaware", "Waiting", "Ready")];
  return order?.schedule === undefined ? owing : [...owing, ...listBoardsIn(status, "Failed", "Missed")];
}
