/** The data of a ControllerRevision: the pod template of a DaemonSet or StatefulSet, in Kubernetes' own format. */
import { z } from "zod";
import { canonicalJson } from "#lib/canonical-json.ts";
import { memoize } from "#lib/memoize.ts";
import type { ControllerRevision } from "../kinds/apps/controller-revision.ts";
import { type PodTemplateSpec, podTemplateSpecSchema } from "../kinds/pod-template.ts";

const dataSchema = z.object({ spec: z.object({ template: z.record(z.string(), z.unknown()) }) });

/** The pod template of a revision. Throws if the revision has data in another format. */
export const templateOf = memoize(({ data }: ControllerRevision): PodTemplateSpec => {
  const { $patch: _, metadata, ...template } = dataSchema.parse(data).spec.template;
  return podTemplateSpecSchema.parse({ ...template, metadata: { ...Object(metadata), creationTimestamp: undefined } });
});

/**
 * Builds the revision data exactly as Kubernetes does, including the null and the field order, because tools compare it
 * with the workload.
 */
export function revisionData(template: PodTemplateSpec): Record<string, unknown> {
  const metadata = { ...template.metadata, creationTimestamp: null };
  return JSON.parse(canonicalJson({ spec: { template: { ...template, metadata, $patch: "replace" } } }));
}
