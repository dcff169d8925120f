/** Keeps earlier templates of DaemonSets and StatefulSets as ControllerRevisions, so that people can roll back. */
import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { changeCauseKey, revisionHistoryKey } from "#api/rules/deployment/names.ts";
import { revisionData } from "#api/rules/template-revision.ts";
import { hashName } from "#lib/hash-name.ts";
import { appendToRevisionHistory } from "./deployment/revisions.ts";
import { controllerReference, type Owner } from "./pod-from-template.ts";

export interface Revised extends Owner {
  readonly spec: { readonly template: PodTemplateSpec; readonly revisionHistoryLimit: number };
}

export interface RevisionsSnapshot {
  readonly workload: Revised;
  /** The hash of the current template. */
  readonly hash: string;
  /** The label that holds a revision's hash. */
  readonly hashLabel: string;
  /** Revisions that the workload controls. */
  readonly owned: readonly ControllerRevision[];
  /** Whether the revision is kept beyond the limit, because a pod still runs its template. */
  isInUse(revision: ControllerRevision): boolean;
  /** Whether the name belongs to a revision of another owner. */
  isTaken(name: string): boolean;
}

export interface RevisionsPlan {
  /** A revision for the current template, if none exists. */
  readonly create: ControllerRevision | undefined;
  /** An older revision that is current again, with its new number. */
  readonly promote: ControllerRevision | undefined;
  /** Revisions beyond the limit, the oldest first. Revisions in use are not among them. */
  readonly remove: readonly ControllerRevision[];
  /** How many names were taken before a free one was found. */
  readonly collisions: number;
}

export function planRevisions(snapshot: RevisionsSnapshot): RevisionsPlan {
  const { workload, hash, hashLabel, owned } = snapshot;
  const latest = Math.max(0, ...owned.map(({ revision }) => revision));
  const current = owned.find(({ metadata }) => metadata.labels?.[hashLabel] === hash);
  const old = owned
    .filter((revision) => revision !== current && !snapshot.isInUse(revision))
    .toSorted((one, other) => one.revision - other.revision);
  const { name, collisions } = findFreeRevisionName(snapshot);
  return {
    create: current === undefined ? buildRevision(snapshot, name, latest + 1) : undefined,
    promote: current !== undefined && current.revision < latest ? renumberRevision(current, latest + 1) : undefined,
    remove: old.slice(0, Math.max(0, old.length - workload.spec.revisionHistoryLimit)),
    collisions: current === undefined ? collisions : 0,
  };
}

/** Gives a revision a new number. The history needs the old one to find the predecessors of other revisions. */
function renumberRevision(old: ControllerRevision, revision: number): ControllerRevision {
  const { metadata } = old;
  const annotations = {
    ...metadata.annotations,
    [revisionHistoryKey]: appendToRevisionHistory(metadata, old.revision),
  };
  return { ...old, metadata: { ...metadata, annotations }, revision };
}

/** Finds an unused revision name. A DaemonSet and a StatefulSet with the same name and template would collide. */
function findFreeRevisionName({ workload, hash, isTaken }: RevisionsSnapshot) {
  const nameAfter = (collisions: number) =>
    `${workload.metadata.name}-${collisions === 0 ? hash : hashName(`${hash} ${collisions}`)}`;
  let collisions = 0;
  while (isTaken(nameAfter(collisions))) collisions += 1;
  return { name: nameAfter(collisions), collisions };
}

/** Builds a ControllerRevision. Its `data` is a strategic merge patch, which a rollback applies to the workload. */
function buildRevision({ workload, hash, hashLabel }: RevisionsSnapshot, name: string, revision: number) {
  const { namespace, annotations } = workload.metadata;
  const cause = annotations?.[changeCauseKey];
  return {
    apiVersion: "apps/v1" as const,
    kind: "ControllerRevision" as const,
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      labels: { ...workload.spec.template.metadata.labels, [hashLabel]: hash },
      ...(cause !== undefined && { annotations: { [changeCauseKey]: cause } }),
      ownerReferences: [controllerReference(workload)],
    },
    data: revisionData(workload.spec.template),
    revision,
  };
}
