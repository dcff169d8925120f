/**
 * Reads the history of a workload or a Project, for commands and pages. Objects are not parsed by their schemas, which
 * are large.
 */

import { z } from "zod";
import { apiPath, resourceOfKind } from "#api/api-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { findObject, listObjects } from "#api/requests/plain-objects.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { composeProjectLabel, podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { revisionsOf, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { needsRolloutState } from "../annotations.ts";
import { listBoardCopies, readBrokenServices } from "../projects/board-copies.ts";
import { projectOfSet } from "../projects/membership.ts";
import type { Project } from "../projects/project.ts";
import type { RolloutState, RolloutStatus } from "../rollout-state.ts";
import { stateNameOfWorkload } from "../rollout-state-name.ts";
import type { ServiceChanges } from "./project-history.ts";
import { explainHistory, type HistoryEntry, type HistoryFacts } from "./revision-history.ts";

export interface LoggedEntry extends HistoryEntry {
  /** The last log lines of a revision that has failed. */
  readonly log: string | undefined;
  /** The boards that are pinned to the revision; undefined if there are none. */
  readonly pins?: readonly { readonly board: string; readonly since: string }[] | undefined;
  /** Only for a Project's revision. */
  readonly services?: ServiceChanges | undefined;
}

export interface WorkloadHistory {
  /** The oldest first, the current one last. */
  readonly revisions: readonly WorkloadRevision[];
  /** One for each revision. */
  readonly entries: readonly LoggedEntry[];
}

const selectingSchema = z.object({
  apiVersion: z.literal("apps/v1"),
  spec: z.object({ selector: labelSelectorSchema }),
});

/** `knownStaging` counts if the user may not read the workload's RolloutState. */
export async function readHistory(
  send: SendRequest,
  workload: PlainObject,
  knownStaging?: HistoryFacts["staging"],
): Promise<WorkloadHistory> {
  const [{ revisions, stored }, pods, status] = await Promise.all([
    readStoredRevisions(send, workload),
    readSelectedPods(send, workload),
    readRolloutStatus(send, workload),
  ]);
  const plain = explainHistory({ revisions, pods, staging: status ?? knownStaging });
  const explained = isProject(workload)
    ? await (await import("./project-history.ts")).addServiceChanges(send, workload, stored, plain)
    : plain;
  const entries = explained.map((entry, index) => ({
    ...entry,
    pins: listPins(workload, revisions, revisions[index]),
    log: status?.failures?.find(({ revision, log }) => revision === entry.revision && log)?.log,
  }));
  return { revisions, entries };
}

/** Returns the Project of a Compose service; undefined for other workloads, or if the user may not read it. */
export async function findProjectOf(send: SendRequest, { metadata }: PlainObject): Promise<PlainObject | undefined> {
  const name = metadata.labels?.[composeProjectLabel];
  if (name === undefined) return undefined;
  const path = apiPath({ resource: "projects", namespace: metadata.namespace, name });
  return findObject(send, path).catch(ignoreStatus(httpStatus.forbidden));
}

export function isProject({ apiVersion, kind }: PlainObject): boolean {
  return kind === "Project" && apiVersion === "bramble.io/v1";
}

/** Lists the revisions of a workload or a Project, the current one last. `stored` are a Project's objects. */
export async function readStoredRevisions(
  send: SendRequest,
  workload: PlainObject,
): Promise<{ readonly revisions: readonly WorkloadRevision[]; readonly stored: readonly PlainObject[] }> {
  const { kind, metadata } = workload;
  if (!isProject(workload)) return { revisions: await readRevisions(send, resourceOfKind(kind), metadata), stored: [] };
  const stored = await listStoredRevisions(send, workload);
  return { revisions: listRevisionsOfProject(workload as unknown as Project, stored), stored };
}

/** Lists the ControllerRevisions of a Project. */
export function listStoredRevisions(send: SendRequest, { metadata }: PlainObject): Promise<readonly PlainObject[]> {
  const query = { labelSelector: `${podProjectLabel}=${metadata.name}` };
  return listObjects(send, { resource: "controllerrevisions", namespace: metadata.namespace }, query);
}

/** The current revision comes last, although it keeps its number after an undo. */
export function listRevisionsOfProject({ metadata, spec }: Project, stored: readonly unknown[]): WorkloadRevision[] {
  const isCurrent = ({ revision }: WorkloadRevision) => Number(revision === spec.current?.revision);
  return revisionsOf("controllerrevisions", stored, metadata.uid ?? "").toSorted(
    (one, other) => isCurrent(one) - isCurrent(other),
  );
}

function listPins(
  workload: PlainObject,
  revisions: readonly WorkloadRevision[],
  revision: WorkloadRevision | undefined,
): LoggedEntry["pins"] {
  const own = Array.from(readBoardPins(workload)).filter(
    ([, { version }]) => revisions.findLast(({ podLabels }) => podLabels.includes(version)) === revision,
  );
  return own.length === 0 ? undefined : own.map(([board, { since }]) => ({ board, since }));
}

/**
 * Returns the status of the workload's RolloutState; undefined if there is none, or the user may not read it. A global
 * service has that of its Project.
 */
export async function readRolloutStatus(send: SendRequest, workload: PlainObject): Promise<RolloutStatus | undefined> {
  const { kind, metadata } = workload;
  const isService = projectOfSet(workload) !== undefined;
  if (!isService && !isProject(workload) && !needsRolloutState(workload)) return undefined;
  const name = stateNameOfWorkload({ kind, metadata: { ...metadata, name: metadata.name ?? "" } });
  const path = apiPath({ resource: "rolloutstates", namespace: metadata.namespace, name });
  const body = await send({ method: "GET", path }).catch(ignoreStatus(httpStatus.forbidden, httpStatus.notFound));
  const state = body as RolloutState | undefined;
  return state && (isService || controllerOf(state)?.uid === metadata.uid) ? state.status : undefined;
}

/** Lists the workload's pods, or a Project's board copies; undefined for a custom kind, or if the user may not list pods. */
export async function readSelectedPods(send: SendRequest, workload: PlainObject): Promise<readonly Pod[] | undefined> {
  const { namespace, name = "" } = workload.metadata;
  const selector = isProject(workload)
    ? { matchLabels: { [podProjectLabel]: name } }
    : selectingSchema.safeParse(workload).data?.spec.selector;
  if (selector === undefined) return undefined;
  const query = { labelSelector: labelSelectorText(selector) };
  const listed: Promise<readonly unknown[]> = listObjects(send, { resource: "pods", namespace }, query);
  const pods = (await listed.catch(ignoreStatus(httpStatus.forbidden))) as readonly Pod[] | undefined;
  if (isProject(workload)) return pods && listBoardCopies(pods, readBrokenServices(workload as unknown as Project));
  return pods?.filter((pod) => podOwner(pod)?.name === name);
}
