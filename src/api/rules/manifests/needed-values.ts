/** Finds the ConfigMaps and Secrets that a prune must leave, because pods or revisions name them. Pure. */
import { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { resourceOfKind } from "../../api-path.ts";
import type { Pod } from "../../kinds/pod.ts";
import { isPodActive } from "../../kinds/pod-state.ts";
import { controllerOf } from "../../meta/owner.ts";
import { type Reference, referencesOf, specReferences } from "../../pod-references.ts";
import { templateHashLabel } from "../deployment/names.ts";
import { podOwner } from "../pod-owner.ts";
import {
  type RevisionTemplate,
  revisionResource,
  revisionsOf,
  revisionTemplateSchema,
  type WorkloadRevision,
} from "../workload-revisions.ts";
import { listKeptVersions } from "./kept-versions.ts";
import type { PlainObject } from "./manifest-object.ts";

/** One reason why objects must stay. */
export interface Need {
  /** Completes "stays …": `for the pod web-1`. */
  readonly reason: string;
  readonly references: readonly Reference[];
}

export interface WorkloadFacts {
  /** The Deployments, DaemonSets, StatefulSets, CronJobs and BoardJobs that stay. */
  readonly workloads: readonly PlainObject[];
  readonly replicasets: readonly PlainObject[];
  readonly controllerrevisions: readonly PlainObject[];
  readonly rolloutstates: readonly PlainObject[];
}

const ofTemplate = z.object({ template: revisionTemplateSchema });
const workloadSchema = z.object({
  spec: z.union([
    ofTemplate.extend({ paused: z.boolean().optional() }),
    z.object({ jobTemplate: z.object({ spec: ofTemplate }) }).transform(({ jobTemplate }) => jobTemplate.spec),
  ]),
  status: z.object({ observedGeneration: z.number().optional() }).optional(),
});

/** Lists what the workloads' templates, their previous revisions, and their pinned or last good revisions name. */
export function listNeedsOfWorkloads(facts: WorkloadFacts): readonly Need[] {
  return facts.workloads.flatMap((workload) => {
    const shown = `${workload.kind.toLowerCase()}/${workload.metadata.name}`;
    const need = (reason: string, { spec }: RevisionTemplate): Need => ({
      reason: `for ${reason}${shown}`,
      references: specReferences(spec as Pod["spec"]),
    });
    const earlier = listEarlierRevisions(workload, facts);
    const versions = listKeptVersions(workload, facts);
    const kept = earlier.filter((revision) => versions.has(versionOf(revision, facts)));
    return [
      need("", workloadSchema.parse(workload).spec.template),
      ...earlier.slice(-1).map(({ template }) => need("an undo of ", template)),
      ...kept.map(({ revision, template }) => need(`revision ${revision} of `, template)),
    ];
  });
}

/** Lists the revisions before the current one, oldest first. Right after an apply, the current one may not exist yet. */
function listEarlierRevisions(workload: PlainObject, facts: WorkloadFacts): readonly WorkloadRevision[] {
  const resource = revisionResource(resourceOfKind(workload.kind));
  if (resource === undefined) return [];
  const { uid = "", generation = 1 } = workload.metadata;
  const { spec, status } = workloadSchema.parse(workload);
  const revisions = revisionsOf(resource, facts[resource], uid);
  const others = revisions.filter(({ template }) => !sameJson(template, spec.template));
  const hasRevision = status?.observedGeneration === generation && !("paused" in spec && spec.paused);
  // A ReplicaSet may spell the same template otherwise, such as with the defaults of pods.
  return hasRevision && others.length === revisions.length ? others.slice(0, -1) : others;
}

function versionOf({ uid, podLabels }: WorkloadRevision, { replicasets }: WorkloadFacts): string | undefined {
  return (
    podLabels.at(-1) ?? replicasets.find(({ metadata }) => metadata.uid === uid)?.metadata.labels?.[templateHashLabel]
  );
}

/** Lists what the active pods name, except those that go with one of the objects in `going`. */
export function listNeedsOfPods(
  pods: readonly Pod[],
  jobs: readonly PlainObject[],
  going: readonly PlainObject[],
): readonly Need[] {
  const uids = new Set(going.map(({ metadata }) => metadata.uid));
  const goingJobs = jobs.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uids.has(uid)));
  const names = new Set(
    [...going, ...goingJobs].map(({ kind, metadata }) => `${resourceOfKind(kind)}/${metadata.name}`),
  );
  const goes = (pod: Pod) => {
    const { resource, name } = podOwner(pod) ?? { resource: "pods", name: pod.metadata.name };
    return names.has(`${resource}/${name}`) || uids.has(controllerOf(pod)?.uid ?? "");
  };
  return pods
    .filter((pod) => isPodActive(pod) && !goes(pod))
    .map((pod) => ({ reason: `for the pod ${pod.metadata.name}`, references: referencesOf(pod) }));
}
