/** Reads a workload's history, for commands and pages. Objects are not parsed by their schemas, which are large. */
import { z } from "zod";
import { apiPath, resourceOfKind } from "#api/api-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { needsRolloutState } from "../annotations.ts";
import type { RolloutState, RolloutStatus } from "../rollout-state.ts";
import { rolloutStateName } from "../rollout-state-name.ts";
import { explainHistory, type HistoryEntry, type HistoryFacts } from "./revision-history.ts";

export interface LoggedEntry extends HistoryEntry {
  /** The last log lines of a revision that has failed. */
  readonly log: string | undefined;
  /** The boards that are pinned to the revision; undefined if there are none. */
  readonly pins?: readonly { readonly board: string; readonly since: string }[] | undefined;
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
  const [revisions, pods, status] = await Promise.all([
    readRevisions(send, resourceOfKind(workload.kind), workload.metadata),
    readSelectedPods(send, workload),
    readRolloutStatus(send, workload),
  ]);
  const entries = explainHistory({ revisions, pods, staging: status ?? knownStaging }).map((entry, index) => ({
    ...entry,
    pins: listPins(workload, revisions[index]),
    log: status?.failures?.find(({ revision, log }) => revision === entry.revision && log)?.log,
  }));
  return { revisions, entries };
}

function listPins(workload: PlainObject, revision: WorkloadRevision | undefined): LoggedEntry["pins"] {
  const own = Array.from(readBoardPins(workload)).filter(([, { version }]) => revision?.podLabels.includes(version));
  return own.length === 0 ? undefined : own.map(([board, { since }]) => ({ board, since }));
}

/** Returns the status of the workload's RolloutState; undefined if there is none, or the user may not read it. */
export async function readRolloutStatus(
  send: SendRequest,
  { kind, metadata }: PlainObject,
): Promise<RolloutStatus | undefined> {
  if (!needsRolloutState({ metadata })) return undefined;
  const name = rolloutStateName(kind, metadata.name ?? "");
  const path = apiPath({ resource: "rolloutstates", namespace: metadata.namespace, name });
  const body = await send({ method: "GET", path }).catch(ignoreStatus(httpStatus.forbidden, httpStatus.notFound));
  const state = body as RolloutState | undefined;
  return state && controllerOf(state)?.uid === metadata.uid ? state.status : undefined;
}

/** Lists the workload's pods; undefined for a custom kind, or if the user may not list pods. */
export async function readSelectedPods(send: SendRequest, workload: PlainObject): Promise<readonly Pod[] | undefined> {
  const selector = selectingSchema.safeParse(workload).data?.spec.selector;
  if (selector === undefined) return undefined;
  const { namespace, name } = workload.metadata;
  const query = { labelSelector: labelSelectorText(selector) };
  const listed: Promise<readonly unknown[]> = listObjects(send, { resource: "pods", namespace }, query);
  const pods = (await listed.catch(ignoreStatus(httpStatus.forbidden))) as readonly Pod[] | undefined;
  return pods?.filter((pod) => podOwner(pod)?.name === name);
}
