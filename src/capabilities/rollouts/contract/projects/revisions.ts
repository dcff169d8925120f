/** A Project's revisions, and the DaemonSet as which planner, judge and readers see the Project. Pure. */

import { z } from "zod";
import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { composeProjectLabel, podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { globalServicesAnnotation } from "#api/rules/manifests/kept-versions.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { memoize } from "#lib/memoize.ts";
import { appliedAnnotation, readAppliedDigest } from "./membership.ts";
import { appliedShape, type Project } from "./project.ts";

const serviceVersionSchema = z.object({
  /** The workload's name. */
  name: z.string(),
  /** The hash of its template, which names its own ControllerRevision or ReplicaSet. */
  version: z.string(),
  /** The `bramble.io/lifecycle` of a global service's pods. */
  lifecycle: z.string().optional(),
});
export type ServiceVersion = z.infer<typeof serviceVersionSchema>;

export const globalServices = defineJsonAnnotation(globalServicesAnnotation, z.array(serviceVersionSchema));

/** Lists the global services of a revision's template, sorted by name. */
export const listGlobalServices = memoize(
  (template: PodTemplateSpec): readonly ServiceVersion[] => globalServices.read(template).value ?? [],
);

const recordSchema = z.object({
  applied: z.object(appliedShape),
  replicated: z.array(serviceVersionSchema),
  /** The number of the revision that was current before. After an undo, that is not the one before this in the history. */
  replaces: z.number().optional(),
});

/** What a revision has beside its template: the Project's spec of that time, and the versions of its Deployments. */
export type RevisionRecord = z.infer<typeof recordSchema>;

export interface ProjectRevision extends RevisionRecord {
  /** It never changes: an undo returns to the earlier number. */
  readonly number: number;
  /** The hash of `template`. Revisions that differ only in what no board runs, such as a port, have the same version. */
  readonly version: string;
  readonly template: PodTemplateSpec;
  readonly object: ControllerRevision;
}

/** Reads a ControllerRevision that a Project controls. Throws if it has data in another format. */
export const readProjectRevision = memoize(
  (object: ControllerRevision): ProjectRevision => ({
    ...recordSchema.parse(object.data),
    number: object.revision,
    version: versionOfPod(object),
    template: templateOf(object),
    object,
  }),
);

/** Sorts the revisions so that the first one of each version is the one to show: the current one, or else the newest. */
export function sortRevisions(project: Project, stored: readonly ControllerRevision[]): ControllerRevision[] {
  const rank = ({ revision }: ControllerRevision) =>
    revision === project.spec.current?.revision ? Number.MAX_SAFE_INTEGER : revision;
  return stored.toSorted((one, other) => rank(other) - rank(one));
}

/**
 * Returns the Project as a DaemonSet with its name, uid, annotations and status, whose pods are the boards' copies
 * (`board-copies.ts`). Undefined before its first revision.
 */
export const projectAsSet = memoize(({ metadata, spec: { current }, status }: Project): DaemonSet | undefined => {
  if (current === undefined) return undefined;
  const { template, maxUnavailable = 1, minReadySeconds } = current;
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, [composeProjectLabel]: metadata.name },
      annotations: { ...metadata.annotations, [appliedAnnotation]: "" },
    },
    spec: {
      selector: { matchLabels: { [podProjectLabel]: metadata.name } },
      template,
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable, maxSurge: 0 } },
      minReadySeconds,
      revisionHistoryLimit: lifetimes.workloadRevisions.countMax,
    },
    status,
  };
});

interface AppliedWorkload {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/** Lists the services that the last apply has not reached, or that were deleted since. No revision is made while there are any. */
export function listUnappliedServices(
  { spec }: Project,
  findWorkload: (kind: "DaemonSet" | "Deployment", name: string) => AppliedWorkload | undefined,
): string[] {
  return spec.services
    .filter(({ kind, name, digest }) => {
      const workload = findWorkload(kind, name);
      return workload === undefined || readAppliedDigest(workload) !== digest;
    })
    .map(({ name }) => name);
}
