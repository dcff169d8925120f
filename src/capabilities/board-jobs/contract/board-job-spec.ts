/** The spec of a BoardJob, with its defaults and its validation. */
import type { z } from "zod";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import { validateTemplate } from "#api/kinds/validate-selected-template.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { choiceText, define, definitionPrefix, flag, int32, text } from "#api/meta/schema.ts";
import { isTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateChoice, validateEach } from "#api/validation/checks.ts";
import { validateLabelSelector } from "#api/validation/label-selector.ts";

const daySeconds = 24 * 3_600;
export const defaultRunSeconds = 3_600;
const intervalSecondsMin = 60;
const intervalSecondsMax = 366 * daySeconds;
/** A board needs a moment to notice that a run is due. */
const startingSecondsMin = 10;
const unsureDateChoices = ["Run", "Wait"];

export const boardJobSpecSchema = define(
  `${definitionPrefix.bramble}.BoardJobSpec`,
  "What runs on which boards, and when.",
  {
    nodeSelector: labelSelectorSchema.optional(),
    schedule: text,
    timeZone: text,
    startingDeadlineSeconds: int32,
    activeDeadlineSeconds: int32,
    unsureDate: choiceText(unsureDateChoices),
    suspend: flag,
    template: podTemplateSpecSchema,
  },
  {
    nodeSelector: "Only boards with these labels. The template's selector, affinity and tolerations apply too.",
    schedule: "As for cron: `0 6 * * *`. Without it, each board runs each version of the template once.",
    timeZone: "The zone of the schedule, such as `Europe/Berlin`; each board's own by default.",
    startingDeadlineSeconds: "How late a run may start: by default a day, or 30 days for a job without a schedule.",
    activeDeadlineSeconds: `How long a run may take before it is stopped; ${defaultRunSeconds} by default.`,
    unsureDate: "What a board without a sure date does: `Run` by its own estimate (the default), or `Wait`.",
    suspend: "Boards that have heard of it start no further runs.",
    template:
      "The pod of each run. A `claimName` names a volume of which each board has its own. It gets no token for the API.",
  },
);
export type BoardJobSpec = z.infer<typeof boardJobSpecSchema>;

export function startingSecondsOf({ schedule, startingDeadlineSeconds }: BoardJobSpec): number {
  return startingDeadlineSeconds ?? (schedule === undefined ? 30 * daySeconds : daySeconds);
}

export function validateBoardJobSpec(spec: BoardJobSpec): Cause[] {
  const { schedule, startingDeadlineSeconds, activeDeadlineSeconds, template } = spec;
  const scheduleFault = schedule === undefined ? undefined : findScheduleFault(schedule);
  return [
    ...validateLabelSelector(spec.nodeSelector, "spec.nodeSelector"),
    ...(scheduleFault === undefined ? [] : [invalid("spec.schedule", schedule?.slice(0, 300), scheduleFault)]),
    ...validateTimeZone(spec),
    ...validateAtLeast(startingDeadlineSeconds, startingSecondsMin, "spec.startingDeadlineSeconds"),
    ...validateAtLeast(activeDeadlineSeconds, 1, "spec.activeDeadlineSeconds"),
    ...validateChoice(spec.unsureDate, unsureDateChoices, "spec.unsureDate"),
    ...validateTemplate(template, "spec.template"),
    ...validateRunnable(template.spec, "spec.template.spec"),
  ];
}

/** Returns why boards could not follow this schedule; undefined if they can. */
export function findScheduleFault(text: string): string | undefined {
  const schedule = parseCronSchedule(text);
  if (typeof schedule === "string") return schedule;
  if ("everySeconds" in schedule) {
    if (schedule.everySeconds < intervalSecondsMin) return "must leave at least a minute between runs";
    return schedule.everySeconds > intervalSecondsMax ? "must leave at most a year between runs" : undefined;
  }
  return schedule.isNever ? "names a day that no year has" : undefined;
}

function validateTimeZone({ schedule, timeZone }: BoardJobSpec): Cause[] {
  if (timeZone === undefined) return [];
  if (schedule === undefined) return [forbidden("spec.timeZone", "may be set only together with spec.schedule")];
  return isTimeZone(timeZone) ? [] : [invalid("spec.timeZone", timeZone, "must be a zone such as Europe/Berlin")];
}

function validateAtLeast(value: number | undefined, min: number, path: string): Cause[] {
  return value === undefined || value >= min ? [] : [invalid(path, value, `must be at least ${min}`)];
}

/** Refuses what a board cannot give to a pod without a voter. */
export function validateRunnable(spec: PodSpec, path: string): Cause[] {
  const noToken = "a board starts runs without a voter, so they get no token for the API; use a CronJob";
  const noClaim = "only the voters can create a claim for a run; use an emptyDir";
  return [
    ...(spec.restartPolicy === "Always"
      ? [required(`${path}.restartPolicy`, 'valid values: "OnFailure", "Never"')]
      : []),
    ...(spec.automountServiceAccountToken ? [forbidden(`${path}.automountServiceAccountToken`, noToken)] : []),
    ...(spec.schedulingGates?.length ? [forbidden(`${path}.schedulingGates`, "no scheduler sees these pods")] : []),
    ...validateEach(spec.volumes, `${path}.volumes`, ({ ephemeral, projected }, at) => {
      if (ephemeral !== undefined) return [forbidden(at, noClaim)];
      const needsVoter = projected?.sources?.some((source) => source.serviceAccountToken);
      return needsVoter ? [forbidden(at, noToken)] : [];
    }),
  ];
}
