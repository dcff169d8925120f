/** Chooses the revision to which a Compose project returns. */

import { listObjects } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { revisionsOf, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { readProjectSpec } from "#capabilities/compose/contract/seal-project.ts";
import {
  findReplacedNumber,
  findServiceRevision,
  listProjectRevisions,
} from "#capabilities/rollouts/contract/history/project-history.ts";
import { listGlobalServices, type ProjectRevision } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { UsageError } from "#lib/errors.ts";

export interface KeptRevision extends ProjectRevision {
  readonly hasFailed: boolean;
  /** Finds the workload's own revision; undefined if that is no longer kept. */
  findService(workload: Pick<PlainObject, "kind" | "metadata">): WorkloadRevision | undefined;
}

/** While an undo writes, the Project lists this digest, which no workload has. So the leader makes no revision of a part. */
export function formatUndoDigest(revision: number): string {
  return `undo-to-${revision}`;
}

/** The revisions are sorted by number. There are none if the user may not list them. */
export async function readProjectHistory(send: SendRequest, project: PlainObject): Promise<readonly KeptRevision[]> {
  const { namespace, uid = "" } = project.metadata;
  const list = (resource: string, query = {}) =>
    listObjects(send, { resource, namespace }, query).catch(ignoreStatus(httpStatus.forbidden));
  const [stored = [], sets = []] = await Promise.all([
    list("controllerrevisions"),
    list("replicasets", { labelSelector: appNameLabel }),
  ]);
  // The fleet marks one revision of each version that has failed.
  const failed = revisionsOf("controllerrevisions", stored, uid).flatMap(({ failure, podLabels }) =>
    failure ? podLabels : [],
  );
  return listProjectRevisions(project, stored).map((revision) => {
    const findService: KeptRevision["findService"] = ({ kind, metadata: { name: service = "" } }) => {
      const versions = kind === "DaemonSet" ? listGlobalServices(revision.template) : revision.replicated;
      const version = versions.find((each) => each.name === service)?.version;
      return findServiceRevision(kind === "DaemonSet" ? stored : sets, service, version);
    };
    const hasFailedService = revision.replicated.some(
      (each) => findService({ kind: "Deployment", metadata: { name: each.name } })?.failure !== undefined,
    );
    return { ...revision, findService, hasFailed: failed.includes(revision.version) || hasFailedService };
  });
}

interface Choice {
  readonly project: PlainObject;
  readonly revisions: readonly KeptRevision[];
  /** 0 for the default. */
  readonly wanted: number;
  /** Whether the Project or a service has a change that is no revision yet, as after an interrupted apply. */
  readonly isChanged: boolean;
}

/** By default, it passes over the revisions that have failed or were undone. Undefined if none is left. Throws `UsageError` if the wanted one is not kept. */
export function chooseRevision({ project, revisions, wanted, isChanged }: Choice): KeptRevision | undefined {
  const { services, current } = readProjectSpec(project);
  if (wanted !== 0) {
    const found = revisions.find(({ number }) => number === wanted);
    if (found !== undefined) return found;
    throw new UsageError(
      `there is no revision ${wanted}: choose among ${revisions.map(({ number }) => number).join(", ")}`,
    );
  }
  const interrupted = revisions.find(({ number }) =>
    services.some(({ digest }) => digest === formatUndoDigest(number)),
  );
  const present = revisions.find(({ number }) => number === current?.revision);
  const newest = present === undefined ? 0 : isChanged ? present.number : findReplacedNumber(present);
  return interrupted ?? revisions.findLast(({ number, hasFailed }) => number <= newest && !hasFailed);
}
