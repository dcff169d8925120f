import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { type IntOrString, intOrStringSchema } from "#api/meta/int-or-string.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, int32, requiredText, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { isTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { type Cause, duplicate, invalid, tooMany } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import { validateLabelSelector } from "#api/validation/label-selector.ts";
import { dnsLabel } from "#api/validation/names.ts";
import { isZeroAmount, validateCountOrPercent, validateNonnegative } from "#api/validation/share.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { parseWindow } from "./hours.ts";

const prefix = definitionPrefix.bramble;

export const defaultWaitSeconds = 60;
export const defaultDeadlineSeconds = 300;
const stagesMax = 50;
const windowsMax = 50;

const stageSchema = define(
  `${prefix}.RolloutStage`,
  "Boards that get a version together. Without `nodeSelector` and `count`, all that no earlier stage has.",
  {
    name: requiredText,
    nodeSelector: labelSelectorSchema.optional(),
    count: intOrStringSchema.optional(),
    waitSeconds: int32,
    maxFailures: intOrStringSchema.optional(),
    approval: flag,
  },
  {
    name: "Shown in the status and in events.",
    nodeSelector: "Only boards with these labels.",
    count: "At most this many boards, or this percentage of all; pods for a Deployment or StatefulSet.",
    waitSeconds: `How long each new pod must be Ready before the next stage begins; ${defaultWaitSeconds} by default.`,
    maxFailures: "On how many of the stage's boards, or which percentage, the version may fail; 0 by default.",
    approval: "The stage begins only after `bramble rollout approve`.",
  },
);
export type RolloutStage = z.infer<typeof stageSchema>;

const rolloutPolicySchema = define(
  `${prefix}.RolloutPolicy`,
  "How new versions reach the boards, for workloads that name it in the annotation `bramble.io/rollout-policy`.",
  {
    ...typeMeta("bramble.io/v1", "RolloutPolicy"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.RolloutPolicySpec`,
      "The stages, time windows and rollback settings.",
      {
        stages: z.array(stageSchema).optional(),
        maxUnavailable: intOrStringSchema.optional(),
        hours: define(
          `${prefix}.RolloutHours`,
          "Lists of days and times, such as `Mon-Fri 22:00-05:00`. Without a list, any time will do.",
          { fetch: textList, switch: textList, timeZone: text },
          {
            fetch: "When boards download the images of a DaemonSet's next version.",
            switch: "When old pods are replaced. Going back does not wait for these hours.",
            timeZone: "Such as `Europe/Berlin`; each board's own zone by default.",
          },
        ).optional(),
        autoRollback: flag,
        deadlineSeconds: int32,
      },
      {
        stages: "The stages, in order. By default there is one, with all boards.",
        maxUnavailable:
          "How many boards of a DaemonSet, or which percentage, switch at once. It replaces the DaemonSet's default of 1; another limit of the DaemonSet applies if it is lower.",
        hours: "When boards may fetch and switch.",
        autoRollback: "With `false`, a version that fails is stopped, but not undone.",
        deadlineSeconds: `How long a new pod may be not Ready, apart from downloads; ${defaultDeadlineSeconds} by default.`,
      },
    ).default({}),
  },
  { spec: "The stages, time windows and rollback settings." },
);
export type RolloutPolicy = z.infer<typeof rolloutPolicySchema>;

export const rolloutPolicyResource: Resource<RolloutPolicy> = defineResource<RolloutPolicy>({
  ...brambleGroup,
  kind: "RolloutPolicy",
  plural: "rolloutpolicies",
  usedBy: "the leader rolls out the workloads that name them in stages and hours",
  namespaced: false,
  schema: rolloutPolicySchema,
  columns: [
    nameColumn,
    {
      name: "Stages",
      description: "Their names.",
      cell: ({ spec }) => orNone(spec.stages?.map(({ name }) => name).join(",")),
    },
    {
      name: "Switch hours",
      description: "When old pods are replaced.",
      cell: ({ spec }) => spec.hours?.switch?.join("; ") || "any",
    },
    ageColumn,
  ],
  desired: ({ spec }) => spec,
  validate: validatePolicy,
  warnings: ({ spec: { stages = [] } }) => {
    const last = stages.at(-1);
    if (last === undefined || selectsAllBoards(last)) return [];
    return [`spec.stages: boards outside of all stages are never updated; add a last stage with only a name`];
  },
});

function selectsAllBoards({ nodeSelector, count = "100%" }: RolloutStage): boolean {
  return nodeSelector === undefined && count === "100%";
}

function validatePolicy({ spec }: RolloutPolicy): Cause[] {
  const { stages = [], maxUnavailable = 1, hours = {}, deadlineSeconds = 1 } = spec;
  if (stages.length > stagesMax) return [tooMany("spec.stages", stages.length, stagesMax)];
  const { timeZone = "UTC" } = hours;
  return [
    ...stages.flatMap((stage, index) => validateStage(stage, stages.slice(0, index), `spec.stages[${index}]`)),
    ...validatePositiveShare(maxUnavailable, "spec.maxUnavailable"),
    ...validateWindows(hours.fetch, "spec.hours.fetch"),
    ...validateWindows(hours.switch, "spec.hours.switch"),
    ...(isTimeZone(timeZone) ? [] : [invalid("spec.hours.timeZone", timeZone, "must be a zone such as Europe/Berlin")]),
    ...(deadlineSeconds > 0 ? [] : [invalid("spec.deadlineSeconds", deadlineSeconds, "must be greater than 0")]),
  ];
}

function validateStage(stage: RolloutStage, earlier: readonly RolloutStage[], path: string): Cause[] {
  const { name, count = 1, maxFailures = 0 } = stage;
  const whole = earlier.find(selectsAllBoards);
  return [
    ...validateText(name, dnsLabel, `${path}.name`),
    ...(earlier.some((other) => other.name === name) ? [duplicate(`${path}.name`, name)] : []),
    ...(whole ? [invalid(path, name, `has no boards, because the stage ${whole.name} before it takes all`)] : []),
    ...validateLabelSelector(stage.nodeSelector, `${path}.nodeSelector`),
    ...validatePositiveShare(count, `${path}.count`),
    ...validateCountOrPercent(maxFailures, `${path}.maxFailures`),
    ...validateNonnegative(stage.waitSeconds, `${path}.waitSeconds`),
  ];
}

function validatePositiveShare(share: IntOrString, path: string): Cause[] {
  return isZeroAmount(share) ? [invalid(path, share, "must be greater than 0")] : validateCountOrPercent(share, path);
}

function validateWindows(windows: readonly string[] = [], path: string): Cause[] {
  if (windows.length > windowsMax) return [tooMany(path, windows.length, windowsMax)];
  return validateEach(windows, path, (window, at) => {
    const parsed = parseWindow(window);
    return typeof parsed === "string" ? [invalid(at, window.slice(0, 100), parsed)] : [];
  });
}
