/** The earlier revisions of a Deployment, DaemonSet or StatefulSet, each with the patch that restores it. */
import { z } from "zod";
import { changeCauseKey, failureAnnotation, revisionKey, templateHashLabel } from "./deployment/names.ts";

export interface WorkloadRevision {
  readonly revision: number;
  /** The author's description of the change, from the change-cause annotation. */
  readonly cause?: string;
  /** Set if the revision was rolled back: where and why it failed, followed by its log. */
  readonly failure?: string;
  readonly images: readonly string[];
  /** The strategic merge patch that restores this revision of the workload. */
  readonly data: unknown;
}

const texts = z.record(z.string(), z.string());
/** Parses a pod template without adding defaults, because a restored template must equal the original. */
const templateSchema = z.looseObject({
  metadata: z.looseObject({ labels: texts.optional() }).optional(),
  spec: z.looseObject({ containers: z.array(z.looseObject({ image: z.string().optional() })) }),
});
const metadataSchema = z.object({
  annotations: texts.default({}),
  ownerReferences: z.array(z.object({ uid: z.string() })).default([]),
});
const controllerRevisionSchema = z.object({
  metadata: metadataSchema,
  revision: z.number(),
  data: z.looseObject({ spec: z.looseObject({ template: templateSchema }) }),
});
const replicaSetSchema = z.object({ metadata: metadataSchema, spec: z.object({ template: templateSchema }) });

/** The resource that keeps the revisions; undefined for workloads without revisions. `resource` is a plural. */
export function revisionResource(resource: string): "replicasets" | "controllerrevisions" | undefined {
  if (resource === "deployments") return "replicasets";
  return resource === "daemonsets" || resource === "statefulsets" ? "controllerrevisions" : undefined;
}

/** Whether `rollout undo` has a revision to return to, judged by the metadata alone. `resource` is a plural. */
export function hasEarlierRevision(resource: string, { annotations, generation = 1 }: RevisedMetadata): boolean {
  // For Deployments, use the revision annotation, because scaling also changes the generation.
  return (resource === "deployments" ? Number(annotations?.[revisionKey]) : generation) > 1;
}

export interface RevisedMetadata {
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly generation?: number | undefined;
}

/** Lists a workload's revisions from the namespace's ReplicaSets or ControllerRevisions, oldest first, current last. */
export function revisionsOf(
  kept: "replicasets" | "controllerrevisions",
  items: readonly unknown[],
  ownerUid: string,
): readonly WorkloadRevision[] {
  return items
    .filter((item) => isOwned(item, ownerUid))
    .map(kept === "replicasets" ? revisionOfReplicaSet : parseRevision)
    .sort((one, other) => one.revision - other.revision);
}

function isOwned(item: unknown, ownerUid: string): boolean {
  const { metadata } = z.object({ metadata: metadataSchema }).parse(item);
  return metadata.ownerReferences.some(({ uid }) => uid === ownerUid);
}

function parseRevision(item: unknown): WorkloadRevision {
  const { metadata, revision, data } = controllerRevisionSchema.parse(item);
  return { revision, ...describeRevision(metadata.annotations, data.spec.template), data };
}

function revisionOfReplicaSet(item: unknown): WorkloadRevision {
  const { metadata, spec } = replicaSetSchema.parse(item);
  const { annotations } = metadata;
  const { template } = spec;
  const { [templateHashLabel]: _, ...labels } = template.metadata?.labels ?? {};
  return {
    revision: Number(annotations[revisionKey] ?? "0"),
    ...describeRevision(annotations, template),
    data: {
      metadata: { annotations: { [changeCauseKey]: annotations[changeCauseKey] ?? null } },
      spec: { template: { ...template, metadata: { ...template.metadata, labels }, $patch: "replace" } },
    },
  };
}

function describeRevision(annotations: Readonly<Record<string, string>>, { spec }: z.infer<typeof templateSchema>) {
  const { [changeCauseKey]: cause, [failureAnnotation]: failure } = annotations;
  return {
    ...(cause !== undefined && { cause }),
    ...(failure !== undefined && { failure }),
    images: spec.containers.map(({ image = "" }) => image),
  };
}
