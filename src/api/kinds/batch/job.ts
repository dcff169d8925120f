import type { z } from "zod";
import { type Column, defineResource } from "../../define-resource.ts";
import { hostnameWarnings } from "../../effects/typing-warnings.ts";
import { conditionStatusSchema, isConditionTrue } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import {
  define,
  definitionPrefix,
  int32,
  mergeList,
  pointerText,
  requiredText,
  setOf,
  text,
} from "../../meta/schema.ts";
import { parseTime, time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn, shortDuration } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import type { Cause } from "../../validation/cause.ts";
import { required } from "../../validation/cause.ts";
import { validateNonnegative } from "../../validation/share.ts";
import { containersColumn, imagesColumn, selectorColumn } from "../template-columns.ts";
import { withSelector } from "./job-selector.ts";
import { defaultedJobSpecSchema } from "./job-spec.ts";
import { validateJob, validateJobUpdate, validateSubmittedJobSpec } from "./validate-job.ts";

const prefix = definitionPrefix.batch;
const uids = setOf(requiredText).optional();

const jobStatusSchema = define(
  `${prefix}.JobStatus`,
  "The current state of the pods.",
  {
    conditions: mergeList(
      define(`${prefix}.JobCondition`, "A condition of a Job.", {
        type: requiredText,
        status: conditionStatusSchema,
        lastProbeTime: time,
        lastTransitionTime: time,
        reason: text,
        message: text,
      }),
      "type",
      { listType: "atomic" },
    ).optional(),
    startTime: time,
    completionTime: time,
    active: int32,
    succeeded: int32,
    failed: int32,
    terminating: int32,
    completedIndexes: text,
    failedIndexes: pointerText,
    uncountedTerminatedPods: define(
      `${prefix}.UncountedTerminatedPods`,
      "Pods that have ended and are not counted yet.",
      { succeeded: uids, failed: uids },
    ).optional(),
    ready: int32,
  },
  { active: "How many pods run.", succeeded: "How many ended well.", failed: "How many failed." },
);
export type JobStatus = z.infer<typeof jobStatusSchema>;

const jobSchema = define(
  `${prefix}.Job`,
  "Runs pods until enough of them have succeeded.",
  {
    ...typeMeta("batch/v1", "Job"),
    metadata: objectMetaSchema,
    spec: defaultedJobSpecSchema,
    status: jobStatusSchema.default({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Job = z.infer<typeof jobSchema>;

const jobColumns: readonly Column<Job>[] = [
  nameColumn,
  { name: "Status", description: "Whether the Job runs, waits or has ended.", cell: formatJobStatus },
  {
    name: "Completions",
    description: "Succeeded pods, out of the required number.",
    cell: completionsText,
    values: { Succeeded: ({ status }) => status.succeeded ?? 0, Completions: ({ spec }) => spec.completions },
  },
  {
    name: "Duration",
    description: "How long the Job has taken.",
    cell: durationText,
    values: { Started: ({ status }) => status.startTime, Completed: ({ status }) => status.completionTime },
  },
  ageColumn,
  containersColumn(({ spec }) => spec.template),
  imagesColumn(({ spec }) => spec.template),
  selectorColumn(({ spec }) => spec.selector),
];

function formatJobStatus({ metadata, status }: Job): string {
  const holding = (...types: readonly string[]) => types.find((type) => isConditionTrue(status.conditions, type));
  const deleted = metadata.deletionTimestamp === undefined ? undefined : "Terminating";
  return (
    holding("Complete", "Failed") ?? deleted ?? holding("Suspended", "FailureTarget", "SuccessCriteriaMet") ?? "Running"
  );
}

/** A Job without labels gets those of its pod template, so that one selector finds the Job and its pods. */
function withTemplateLabels(job: Job): Job {
  const { labels = job.spec.template.metadata.labels } = job.metadata;
  return labels === undefined ? job : { ...job, metadata: { ...job.metadata, labels } };
}

function validateStatus(status: JobStatus): Cause[] {
  const counts = ["active", "succeeded", "failed", "ready", "terminating"] as const;
  const causes = counts.flatMap((name) => validateNonnegative(status[name], `status.${name}`));
  if (isConditionTrue(status.conditions, "Complete") && status.completionTime === undefined)
    causes.push(required("status.completionTime", "completionTime is required for Complete jobs"));
  return causes;
}

/** Formats the Completions column. Without `spec.completions`, one successful pod completes the Job. */
function completionsText({ spec: { completions, parallelism = 0 }, status: { succeeded = 0 } }: Job): string {
  if (completions !== undefined) return `${succeeded}/${completions}`;
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function durationText({ status }: Job, nowMs: number): string {
  const startMs = status.startTime === undefined ? undefined : parseTime(status.startTime);
  if (startMs === undefined) return "";
  const failure = status.conditions?.find(({ type, status: isTrue }) => type === "Failed" && isTrue === "True");
  const end = status.completionTime ?? failure?.lastTransitionTime;
  return shortDuration((end === undefined ? nowMs : (parseTime(end) ?? nowMs)) - startMs);
}

export const jobResource: Resource<Job> = defineResource<Job>({
  group: "batch",
  version: "v1",
  kind: "Job",
  plural: "jobs",
  categories: ["all"],
  namespaced: true,
  schema: jobSchema,
  columns: jobColumns,
  fields: { "status.successful": ({ status }) => `${status.succeeded ?? 0}` },
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  complete: withSelector,
  derive: withTemplateLabels,
  validate: validateJob,
  validateSubmitted: ({ spec, status }) => [...validateSubmittedJobSpec(spec, "spec"), ...validateStatus(status)],
  warnings: hostnameWarnings,
  validateUpdate: validateJobUpdate,
});
