/** Validates Jobs and their updates. */

import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ApiObject } from "../../meta/object-meta.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import { type Cause, invalid, reportAt, required, tooLong } from "../../validation/cause.ts";
import { validateAtMost, validateEach, validateText } from "../../validation/checks.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { dnsLabel, domainPath } from "../../validation/names.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { validateNonnegative } from "../../validation/share.ts";
import type { PodTemplateSpec } from "../pod-template.ts";
import { validateTemplate } from "../validate-selected-template.ts";
import { controllerUidLabel, jobPodLabels } from "./job-selector.ts";
import type { JobSpec } from "./job-spec.ts";
import { validateJobPolicies } from "./validate-job-policies.ts";

/** A local copy of the Job type, because importing `job.ts` would be circular. */
interface Job extends ApiObject {
  readonly spec: JobSpec;
  readonly status: { readonly startTime?: string | undefined };
}

const podsMax = 100_000;
const nonnegative = [
  "parallelism",
  "completions",
  "activeDeadlineSeconds",
  "backoffLimit",
  "backoffLimitPerIndex",
  "maxFailedIndexes",
  "ttlSecondsAfterFinished",
] as const;

export function validateJob(job: Job): Cause[] {
  return [...validateSelector(job), ...validateJobSpec(job.spec, "spec"), ...validateHostnames(job)];
}

/** Checks that `<name>-<index>`, the host name of an Indexed Job's pods, is a valid DNS label. */
function validateHostnames({ metadata: { name }, spec: { completionMode, completions = 0 } }: Job): Cause[] {
  if (completionMode !== "Indexed" || completions < 1) return [];
  const last = `${name}-${completions - 1}`;
  if (dnsLabel(last) === undefined) return [];
  return [invalid("metadata.name", name, `will not able to create pod with invalid DNS label: ${last}`)];
}

function validateSelector({ metadata, spec }: Job): Cause[] {
  const { selector, template } = spec;
  if (selector === undefined) return [required("spec.selector")];
  const causes = validateLabelSelector(selector, "spec.selector");
  const { labels = {} } = template.metadata;
  if (spec.manualSelector !== true) {
    const own = jobPodLabels(metadata);
    for (const [key, value] of Object.entries(own))
      if (ownValue(labels, key) !== value)
        causes.push(
          reportAt(invalid("spec.template.metadata.labels", labels, `must be '${value}' for label '${key}'`)),
        );
    if (!sameJson(selector, { matchLabels: { [controllerUidLabel]: metadata.uid ?? "" } }))
      causes.push(invalid("spec.selector", selector, "`selector` not auto-generated"));
  } else if (causes.length === 0 && !matchesLabelSelector(selector, labels))
    causes.push(
      reportAt(invalid("spec.template.metadata.labels", labels, "`selector` does not match template `labels`")),
    );
  return causes;
}

/** Validates the spec of a Job, or of a CronJob's job template. */
export function validateJobSpec(spec: JobSpec, path: string): Cause[] {
  const causes = nonnegative.flatMap((field) => validateNonnegative(spec[field], `${path}.${field}`));
  const { completions, parallelism = 0 } = spec;
  if (spec.completionMode === "Indexed") {
    if (completions === undefined) causes.push(required(`${path}.completions`, "when completion mode is Indexed"));
    if (parallelism > podsMax)
      causes.push(
        invalid(
          `${path}.parallelism`,
          parallelism,
          `must be less than or equal to ${podsMax} when completion mode is Indexed`,
        ),
      );
  } else
    for (const field of ["backoffLimitPerIndex", "maxFailedIndexes"] as const)
      if (spec[field] !== undefined)
        causes.push(invalid(`${path}.${field}`, spec[field], "requires indexed completion mode"));
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    causes.push(required(`${path}.backoffLimitPerIndex`, "when maxFailedIndexes is specified"));
  causes.push(...validateJobPolicies(spec, path), ...validateTemplate(spec.template, `${path}.template`));
  const { restartPolicy } = spec.template.spec;
  if (restartPolicy === "Always")
    causes.push(required(`${path}.template.spec.restartPolicy`, 'valid values: "OnFailure", "Never"'));
  return causes;
}

const managerLengthMax = 63;

export function validateSubmittedJobSpec(spec: JobSpec, path: string): Cause[] {
  const { managedBy = "", completions = Number.POSITIVE_INFINITY, successPolicy } = spec;
  return [
    ...validateText(spec.managedBy, domainPath, `${path}.managedBy`),
    ...(managedBy.length > managerLengthMax ? [tooLong(`${path}.managedBy`, managerLengthMax)] : []),
    ...validateAtMost(spec.maxFailedIndexes, completions, "completions", `${path}.maxFailedIndexes`),
    ...validateEach(successPolicy?.rules, `${path}.successPolicy.rules`, ({ succeededIndexes, succeededCount }, at) => {
      const count = succeededIndexes === undefined ? completions : countIndexes(succeededIndexes, completions);
      const causes = validateAtMost(succeededCount, count ?? 0, "the number of indexes", `${at}.succeededCount`);
      if (count !== undefined) return causes;
      return [
        invalid(`${at}.succeededIndexes`, succeededIndexes, "must be in increasing order, and less than completions"),
        ...causes,
      ];
    }),
  ];
}

/** Counts the indexes in a text such as `1,3-5`. Undefined unless they increase and stay below `end`. */
function countIndexes(text: string, end: number): number | undefined {
  let count = 0;
  let previous = -1;
  for (const range of text.split(",")) {
    const [first = Number.NaN, last = first] = range.split("-").map(Number);
    if (!(previous < first && first <= last && last < end)) return undefined;
    count += last - first + 1;
    previous = last;
  }
  return count;
}

const lasting = [
  "selector",
  "manualSelector",
  "completionMode",
  "podFailurePolicy",
  "successPolicy",
  "backoffLimitPerIndex",
  "managedBy",
] as const;

export function validateJobUpdate(next: Job, current: Job): Cause[] {
  const causes = lasting.flatMap((field) => validateUnchanged(`spec.${field}`, next.spec[field], current.spec[field]));
  if (!mayChangeCompletions(next.spec))
    causes.push(...validateUnchanged("spec.completions", next.spec.completions, current.spec.completions));
  const isWaiting = current.spec.suspend === true && current.status.startTime === undefined;
  const seen = (template: PodTemplateSpec) => (isWaiting ? withoutPlacement(template) : template);
  return [...causes, ...validateUnchanged("spec.template", seen(next.spec.template), seen(current.spec.template))];
}

/** Whether `completions` may change: only in an Indexed Job where it equals `parallelism`. */
function mayChangeCompletions({ completionMode, completions, parallelism }: JobSpec): boolean {
  return completionMode === "Indexed" && completions === parallelism;
}

/** Omits the scheduling fields, labels and annotations, which a job queue may change before the first pod exists. */
function withoutPlacement({ metadata, spec }: PodTemplateSpec): object {
  const { affinity, nodeSelector: _, tolerations: __, schedulingGates: ___, ...rest } = spec;
  const { labels: ____, annotations: _____, ...meta } = metadata;
  const near = { ...affinity, nodeAffinity: undefined };
  return { metadata: meta, spec: { ...rest, near } };
}
