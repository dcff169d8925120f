import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { count, define, definitionPrefix, flag, int32, int64, requiredText, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { leftBehindSchema } from "./left-behind.ts";

const prefix = definitionPrefix.bramble;

const failureSchema = define(
  `${prefix}.RolloutFailure`,
  "A version has failed in one place.",
  {
    version: requiredText,
    revision: int64,
    member: requiredText,
    node: text,
    cause: requiredText,
    log: text,
    returnsTo: text,
    unfetched: textList,
    wasBroken: flag,
  },
  {
    member: "A DaemonSet's board, a StatefulSet's pod, or the number of a Deployment's replica.",
    log: "The last lines of the container's log.",
    returnsTo: "The version that runs there instead.",
    wasBroken: "The board did not work before either, but this version has broken its link.",
    unfetched: "The version's images, if it has failed only because one of them could not be downloaded.",
  },
);
export type RolloutFailure = z.infer<typeof failureSchema>;

const stageSchema = define(
  `${prefix}.RolloutStageStatus`,
  "A stage that has begun.",
  {
    name: requiredText,
    members: textList,
    passedOver: textList,
    nodeSelector: labelSelectorSchema.optional(),
    passed: flag,
  },
  {
    members: "The members that may get the version.",
    passedOver:
      "Those of them that could not take their turn. They keep their pods until the stage has passed, or has a place for them.",
  },
);
export type StageStatus = z.infer<typeof stageSchema>;

const statusSchema = define(
  `${prefix}.RolloutStatus`,
  "The progress of the current version.",
  {
    version: requiredText,
    attempt: count,
    phase: z.enum(["Progressing", "Complete", "Stopped", "Undone"]),
    good: text,
    earlier: text,
    abandoned: textList,
    stages: z.array(stageSchema).optional(),
    message: text,
    undoing: text,
    isReturn: flag,
    needsAttention: flag,
    hasLasted: flag,
    approval: text,
    failures: z.array(failureSchema).optional(),
    leftBehind: z.array(leftBehindSchema).optional(),
    leftBehindCount: int32,
  },
  {
    version: "The hash of the workload's template.",
    attempt: "Counts the changes of the template.",
    phase: "`Stopped`: the version has failed, and stays. `Undone`: the good version is Ready again.",
    good: "The last version that passed its rollout.",
    earlier: "The previous good version.",
    abandoned: "Versions that were replaced before they passed their rollout, while pods still run them.",
    stages: "The stages that have begun; the last one is current.",
    message: "What the rollout waits for, or why it has failed.",
    isReturn: "Some pods had the version before its rollout began, as after an undo by a user.",
    undoing: "While the workload returns to the good version: why the other one was given up.",
    leftBehind: "The first boards of a DaemonSet on which the version does not run, each with its reason.",
    leftBehindCount: "How many such boards there are in all.",
    hasLasted: "The pods of the version have been Ready for their stage's `waitSeconds`, without a restart.",
    needsAttention: "The rollout cannot go on until a person changes something.",
    approval: "While a stage waits for a person: the value for the workload's `bramble.io/rollout-approved`.",
  },
);
export type RolloutStatus = z.infer<typeof statusSchema>;

const rolloutStateSchema = define(
  `${prefix}.RolloutState`,
  "The state of a workload that has a RolloutPolicy, goes back by itself, or is paused. The fleet makes and writes these.",
  { ...typeMeta("bramble.io/v1", "RolloutState"), metadata: objectMetaSchema, status: statusSchema },
  { status: "The progress of the current version." },
);
export type RolloutState = z.infer<typeof rolloutStateSchema>;

export const rolloutStateResource: Resource<RolloutState> = defineResource<RolloutState>({
  ...brambleGroup,
  kind: "RolloutState",
  plural: "rolloutstates",
  usedBy: "the leader writes them; the controllers of workloads keep within them",
  namespaced: true,
  schema: rolloutStateSchema,
  columns: [
    nameColumn,
    { name: "Phase", description: "Progressing, Complete, Stopped or Undone.", cell: ({ status }) => status.phase },
    { name: "Stage", description: "The current one.", cell: ({ status }) => orNone(status.stages?.at(-1)?.name) },
    ageColumn,
    { name: "Message", description: "What it waits for.", cell: ({ status }) => status.message ?? "" },
  ],
});

/** Whether it is too early to call the version a success, because its pods have not run long enough to show a crash. */
export function isUnproven({ phase, good, version, approval, hasLasted }: RolloutStatus): boolean {
  return phase === "Progressing" && good !== undefined && good !== version && approval === undefined && !hasLasted;
}
