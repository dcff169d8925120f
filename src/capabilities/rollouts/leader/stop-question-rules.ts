/** Refuses mistakes in the annotations for "not now", which would otherwise show only at the next update. */

import type { KindRules } from "#api/kind-rules.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type Cause, forbidden, invalid } from "#api/validation/cause.ts";
import { type QuestionedPod, readStopQuestion } from "../contract/not-now.ts";
import { questionAnnotations } from "../contract/not-now-names.ts";

const workloadResources = [daemonSetResource, deploymentResource, statefulSetResource, jobResource, cronJobResource];

interface WorkloadSpec {
  readonly template?: QuestionedPod;
  readonly jobTemplate?: { readonly spec?: WorkloadSpec };
}

export const stopQuestionRules: readonly KindRules[] = [
  { resource: podResource, validateSubmitted: (pod) => validateQuestion(pod as ApiObject & QuestionedPod, "") },
  ...workloadResources.map((resource) => ({ resource, validateSubmitted: validateWorkload })),
];

function findTemplate(object: ApiObject): QuestionedPod | undefined {
  const isWorkload = workloadResources.some(({ kind }) => kind === object.kind);
  const spec = isWorkload ? (object as { spec?: WorkloadSpec }).spec : undefined;
  const template = (spec?.jobTemplate?.spec ?? spec)?.template;
  return template?.metadata === undefined ? undefined : template;
}

function validateWorkload(workload: ApiObject): readonly Cause[] {
  const template = findTemplate(workload);
  const path = workload.kind === "CronJob" ? "spec.jobTemplate.spec.template." : "spec.template.";
  const misplaced = questionAnnotations
    .filter((key) => workload.metadata.annotations?.[key] !== undefined)
    .map((key) => forbidden(`metadata.annotations[${key}]`, `it has no effect here: move it to ${path}metadata`));
  return [...misplaced, ...(template === undefined ? [] : validateQuestion(template, path))];
}

function validateQuestion(pod: QuestionedPod, prefix: string): readonly Cause[] {
  const read = readStopQuestion(pod);
  if (read === undefined || !("advice" in read)) return [];
  return [invalid(`${prefix}metadata.annotations[${read.key}]`, pod.metadata.annotations?.[read.key], read.advice)];
}
