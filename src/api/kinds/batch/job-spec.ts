/** The spec of a Job: how many pods must succeed, and the rules for pods that fail. */
import { z } from "zod";
import { conditionStatusSchema } from "../../meta/condition.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import {
  define,
  definitionPrefix,
  flag,
  int32,
  int32Value,
  int64,
  pointerText,
  requiredText,
  setOf,
} from "../../meta/schema.ts";
import { podTemplateSpecSchema } from "../pod-template.ts";

const prefix = definitionPrefix.batch;

const failureRuleSchema = define(
  `${prefix}.PodFailurePolicyRule`,
  "A rule for one kind of pod failure.",
  {
    action: z.enum(["Count", "FailIndex", "FailJob", "Ignore"]),
    onExitCodes: define(`${prefix}.PodFailurePolicyOnExitCodesRequirement`, "Exit codes of containers.", {
      containerName: pointerText,
      operator: z.enum(["In", "NotIn"]),
      values: setOf(int32Value),
    }).optional(),
    onPodConditions: z
      .array(
        define(`${prefix}.PodFailurePolicyOnPodConditionsPattern`, "A condition of the pod.", {
          type: requiredText,
          status: conditionStatusSchema.default("True"),
        }),
      )
      .optional(),
  },
  { action: "Count, FailIndex, FailJob or Ignore." },
);
export type PodFailurePolicyRule = z.infer<typeof failureRuleSchema>;

const successRuleSchema = define(
  `${prefix}.SuccessPolicyRule`,
  "Which pods must succeed for the Job to be complete.",
  { succeededIndexes: pointerText, succeededCount: int32 },
  { succeededIndexes: "Numbers of pods: `1,3-5`.", succeededCount: "How many of them." },
);

/** The Job spec without defaults, for a CronJob's template. Defaults are applied to the Jobs created from it. */
export const jobSpecSchema = define(
  `${prefix}.JobSpec`,
  "The desired state of a Job.",
  {
    parallelism: int32,
    completions: int32,
    activeDeadlineSeconds: int64,
    podFailurePolicy: define(`${prefix}.PodFailurePolicy`, "What is done about pods that fail.", {
      rules: z.array(failureRuleSchema).default([]),
    }).optional(),
    successPolicy: define(`${prefix}.SuccessPolicy`, "When the Job is done before all its pods are.", {
      rules: z.array(successRuleSchema),
    }).optional(),
    backoffLimit: int32,
    backoffLimitPerIndex: int32,
    maxFailedIndexes: int32,
    selector: labelSelectorSchema.optional(),
    manualSelector: flag,
    template: podTemplateSpecSchema,
    ttlSecondsAfterFinished: int32,
    completionMode: z.enum(["NonIndexed", "Indexed"]).optional(),
    suspend: flag,
    podReplacementPolicy: z.enum(["TerminatingOrFailed", "Failed"]).optional(),
    managedBy: pointerText,
  },
  {
    parallelism: "How many pods may run at once.",
    completions: "How many pods must succeed; 1 if both this and parallelism are absent.",
    activeDeadlineSeconds: "How long the Job may take before it is ended as failed.",
    backoffLimit: "How many pods may fail before the Job does.",
    backoffLimitPerIndex: "How many pods of one index may fail before that index fails.",
    maxFailedIndexes: "How many indexes may fail before the Job fails.",
    selector: "Selects the Job's pods; made by the fleet.",
    manualSelector: "Leaves the selector to whoever writes the Job.",
    template: "What the pods are made from.",
    ttlSecondsAfterFinished: "How long the Job is kept after it ended.",
    completionMode: "Indexed gives each pod an index; one pod must succeed for each index.",
    suspend: "Keeps pods from running.",
    podReplacementPolicy: "When a pod is replaced: once it is ending, or once it has failed.",
    managedBy: "The controller that manages the Job instead of the built-in one.",
  },
);
export type JobSpec = z.infer<typeof jobSpecSchema>;

const failuresDefault = 6;
const failuresMax = 2 ** 31 - 1;

function withDefaults(spec: JobSpec): JobSpec {
  const { completions, parallelism, podFailurePolicy, backoffLimitPerIndex } = spec;
  const isSingle = completions === undefined && parallelism === undefined;
  return {
    ...spec,
    parallelism: parallelism ?? 1,
    ...(isSingle ? { completions: 1 } : {}),
    // With `backoffLimitPerIndex`, the overall limit defaults to unlimited.
    backoffLimit: spec.backoffLimit ?? (backoffLimitPerIndex === undefined ? failuresDefault : failuresMax),
    completionMode: spec.completionMode ?? "NonIndexed",
    suspend: spec.suspend ?? false,
    manualSelector: spec.manualSelector ?? false,
    podReplacementPolicy:
      spec.podReplacementPolicy ?? (podFailurePolicy === undefined ? "TerminatingOrFailed" : "Failed"),
  };
}

export const defaultedJobSpecSchema = jobSpecSchema.overwrite(withDefaults);
