import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";
import { type Column, defineResource } from "../../define-resource.ts";
import { hostnameWarnings } from "../../effects/typing-warnings.ts";
import { objectMetaSchema, templateMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32Value, int64, pointerText, requiredText, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, formatAge, nameColumn, orNone } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { isTimeZone } from "../../rules/cron-job/time-zone.ts";
import { type Cause, invalid, markAsWarnings } from "../../validation/cause.ts";
import { validateText } from "../../validation/checks.ts";
import { validateLabelsAndAnnotations } from "../../validation/object-meta.ts";
import { validateNonnegative } from "../../validation/share.ts";
import { objectReferenceSchema } from "../references.ts";
import { containersColumn, imagesColumn, selectorColumn } from "../template-columns.ts";
import { parseCronSchedule } from "./cron-schedule.ts";
import { jobSpecSchema } from "./job-spec.ts";
import { validateJobSpec, validateSubmittedJobSpec } from "./validate-job.ts";

const prefix = definitionPrefix.batch;

const cronJobSpecSchema = define(
  `${prefix}.CronJobSpec`,
  "When Jobs are made, and from what.",
  {
    schedule: requiredText,
    timeZone: pointerText,
    startingDeadlineSeconds: int64,
    concurrencyPolicy: z.enum(["Allow", "Forbid", "Replace"]).default("Allow"),
    suspend: z.boolean().default(false),
    jobTemplate: define(
      `${prefix}.JobTemplateSpec`,
      "What Jobs are made from.",
      { metadata: templateMetaSchema.default({}), spec: jobSpecSchema },
      { metadata: "Labels and annotations of the Jobs.", spec: "The desired state of the Jobs." },
    ),
    successfulJobsHistoryLimit: int32Value.default(lifetimes.finishedJobs.succeededMax),
    failedJobsHistoryLimit: int32Value.default(lifetimes.finishedJobs.failedMax),
  },
  {
    schedule: "Minute, hour, day, month and weekday as for cron: `*/5 * * * *`.",
    timeZone: "The zone that the schedule is in: `Europe/Berlin`.",
    startingDeadlineSeconds: "How late a Job may start before it is left out.",
    concurrencyPolicy: "What happens if the previous Job is still running: Allow, Forbid or Replace.",
    suspend: "Makes no further Jobs.",
    jobTemplate: "What Jobs are made from.",
    successfulJobsHistoryLimit: "How many successful Jobs are kept.",
    failedJobsHistoryLimit: "How many failed Jobs are kept.",
  },
);
export type CronJobSpec = z.infer<typeof cronJobSpecSchema>;

const skippedRunsSchema = define(
  `${definitionPrefix.bramble}.SkippedRuns`,
  "The runs that were skipped during the last wait for a board. This is Bramble's addition to the kind CronJob.",
  { count: int32Value, lastTime: time, because: text, awaits: z.enum(["Board", "Start", "Date"]).optional() },
  {
    count: "How many runs were skipped.",
    lastTime: "The scheduled time of the last of them.",
    because: "What the CronJob waits for; absent once the wait is over.",
    awaits:
      "The same for programs: a board, the start of an earlier run, or the date. Without a date, no runs are counted.",
  },
);
export type SkippedRuns = z.infer<typeof skippedRunsSchema>;

const cronJobStatusSchema = define(`${prefix}.CronJobStatus`, "The Jobs that were made.", {
  active: z.array(objectReferenceSchema).optional(),
  lastScheduleTime: time,
  lastSuccessfulTime: time,
  skippedRuns: skippedRunsSchema.optional(),
});

const cronJobSchema = define(
  `${prefix}.CronJob`,
  "Creates Jobs on a schedule.",
  {
    ...typeMeta("batch/v1", "CronJob"),
    metadata: objectMetaSchema,
    spec: cronJobSpecSchema,
    status: cronJobStatusSchema.default({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type CronJob = z.infer<typeof cronJobSchema>;

const cronJobColumns: readonly Column<CronJob>[] = [
  nameColumn,
  { name: "Schedule", description: "When Jobs are made.", cell: ({ spec }) => spec.schedule },
  { name: "Timezone", description: "The zone that the schedule is in.", cell: ({ spec }) => orNone(spec.timeZone) },
  {
    name: "Suspend",
    type: "boolean",
    description: "Whether no further Jobs are made.",
    cell: ({ spec }) => (spec.suspend ? "True" : "False"),
  },
  {
    name: "Active",
    type: "integer",
    description: "How many Jobs run.",
    cell: ({ status }) => status.active?.length ?? 0,
  },
  {
    name: "Last Schedule",
    description: "The time since the last Job was made.",
    cell: ({ status }, nowMs) =>
      status.lastScheduleTime === undefined ? "<none>" : formatAge(status.lastScheduleTime, nowMs),
    values: { "Last Schedule": ({ status }) => status.lastScheduleTime },
  },
  ageColumn,
  containersColumn(({ spec }) => spec.jobTemplate.spec.template),
  imagesColumn(({ spec }) => spec.jobTemplate.spec.template),
  selectorColumn(({ spec }) => spec.jobTemplate.spec.selector),
];

export const cronJobResource: Resource<CronJob> = defineResource<CronJob>({
  group: "batch",
  version: "v1",
  kind: "CronJob",
  plural: "cronjobs",
  shortNames: ["cj"],
  categories: ["all"],
  namespaced: true,
  schema: cronJobSchema,
  columns: cronJobColumns,
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: validateCronJob,
  warnings: hostnameWarnings,
  validateSubmitted: ({ spec }) => [
    ...validateSubmittedJobSpec(spec.jobTemplate.spec, "spec.jobTemplate.spec"),
    ...markAsWarnings(validateText(spec.timeZone, checkTimeZoneSpelling, "spec.timeZone")),
  ],
});

/** A Job's name is 11 characters longer than its CronJob's, and must fit in a label value of 63. */
const nameLengthMax = 52;

function validateCronJob({ metadata, spec }: CronJob): Cause[] {
  const causes: Cause[] = [];
  if (metadata.name.length > nameLengthMax)
    causes.push(invalid("metadata.name", metadata.name, `must be no more than ${nameLengthMax} characters`));
  const schedule = parseCronSchedule(spec.schedule);
  if (typeof schedule === "string") causes.push(invalid("spec.schedule", spec.schedule, schedule));
  if (spec.timeZone !== undefined && !isTimeZone(spec.timeZone))
    causes.push(invalid("spec.timeZone", spec.timeZone, `unknown time zone ${spec.timeZone}`));
  const { metadata: meta, spec: job } = spec.jobTemplate;
  return [
    ...causes,
    ...validateNonnegative(spec.startingDeadlineSeconds, "spec.startingDeadlineSeconds"),
    ...validateNonnegative(spec.successfulJobsHistoryLimit, "spec.successfulJobsHistoryLimit"),
    ...validateNonnegative(spec.failedJobsHistoryLimit, "spec.failedJobsHistoryLimit"),
    ...validateLabelsAndAnnotations(meta, "spec.jobTemplate.metadata"),
    ...validateJobSpec(job, "spec.jobTemplate.spec"),
    ...(job.manualSelector === true
      ? [invalid("spec.jobTemplate.spec.manualSelector", true, "must be false or absent in a CronJob")]
      : []),
  ];
}

/** Checks the capitalization of a time zone, because Kubernetes looks up the name as a case-sensitive file name. */
function checkTimeZoneSpelling(name: string): string | undefined {
  return /(^|\/)[a-z]/.test(name) ? "must be written as in the time zone database, such as Europe/Berlin" : undefined;
}
