/** The Job that a person starts from a CronJob, as `kubectl create job --from=cronjob/<name>` creates it. */
import { z } from "zod";

const texts = z.record(z.string(), z.string()).optional();
const cronJobSchema = z.object({
  metadata: z.object({ name: z.string(), uid: z.string() }),
  spec: z.object({
    jobTemplate: z.object({
      metadata: z.object({ labels: texts, annotations: texts }).default({}),
      spec: z.record(z.string(), z.unknown()),
    }),
  }),
});

/** The CronJob's controller counts a Job with this annotation in its history, but not as a scheduled run. */
const manualAnnotations = { "cronjob.kubernetes.io/instantiate": "manual" };

/** Builds a Job from a CronJob's template, with the given `name` or `generateName`. */
export function buildManualJob(
  cronJob: unknown,
  name: { readonly name: string } | { readonly generateName: string },
): Record<string, unknown> {
  const { metadata, spec } = cronJobSchema.parse(cronJob);
  const { labels, annotations } = spec.jobTemplate.metadata;
  // Omit `blockOwnerDeletion`: setting it needs permission to update the CronJob's finalizers.
  const owner = { apiVersion: "batch/v1", kind: "CronJob", ...metadata, controller: true };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      ...name,
      ...(labels !== undefined && { labels }),
      annotations: { ...manualAnnotations, ...annotations },
      ownerReferences: [owner],
    },
    spec: spec.jobTemplate.spec,
  };
}
