/** Reads the objects, other than the workload, that show a rollout's progress. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Event, eventResource } from "#api/kinds/event.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { findUnheardBoards } from "#api/requests/ending-pods.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { revisionResource, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import type { Target } from "#cli/objects/targets.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { boardSteps, markLeftBehind, type NodeStep } from "../contract/board-steps.ts";
import { explainBusyPod } from "../contract/busy/stop-request.ts";
import { readSelectedPods } from "../contract/history/read-history.ts";
import { hasReachedOtherBoards, type LeftBehind, listLeftBehind } from "../contract/left-behind.ts";
import { isNoticePod } from "../contract/notice-pod.ts";
import { describePin } from "../contract/pins/describe-pins.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";
import { explainUnreadyPod, type UnreadyCause } from "../contract/unready-pod.ts";

/** The words that name one workload, with a session in its namespace. */
export interface NamedWorkload {
  readonly session: ObjectSession;
  readonly words: readonly string[];
}

export interface UnreadyPod extends UnreadyCause {
  readonly pod: Pod;
}

export interface PodProgress {
  /** All pods of the workload; empty if the user may not list them. */
  readonly pods: readonly Pod[];
  /** The boards that are known to be offline. */
  readonly offline: readonly string[];
  /** The step of each board. Empty unless the workload is a DaemonSet, and the user may list Nodes and pods. */
  readonly steps: readonly NodeStep[];
  /** The pods that are not ready for a known reason. */
  readonly unready: readonly UnreadyPod[];
  readonly leftBehind: readonly LeftBehind[];
  /** Whether the version works on some boards, and all others were left behind or are away. */
  readonly restIsDone: boolean;
  /** The pods whose containers say "not now". */
  readonly busy: readonly Pod[];
}

const withoutBoards = { offline: [], steps: [], leftBehind: [], restIsDone: false };

export async function readPodProgress(
  session: ObjectSession,
  workload: PlainObject,
  status: RolloutStatus | undefined,
): Promise<PodProgress> {
  const pods = await readSelectedPods(session.request, workload);
  if (pods === undefined) return { ...withoutBoards, pods: [], unready: [], busy: [] };
  const client = new ApiClient(session.api);
  const waiting = pods.filter((pod) => isPodActive(pod) && !isPodReady(pod) && !isNoticePod(pod));
  const events = waiting.length === 0 ? [] : await readProbeEvents(client, workload);
  const unready = waiting.flatMap((pod) => {
    const cause = explainUnreadyPod(pod, events);
    return cause === undefined ? [] : { ...cause, pod };
  });
  const busy = pods.filter((pod) => explainBusyPod(pod) !== undefined);
  const set = daemonSetResource.schema.safeParse(workload).data;
  if (set === undefined) return { ...withoutBoards, pods, unready, busy };
  const nodes = (await client.list(nodeResource).catch(ignoreStatus(httpStatus.forbidden)))?.items;
  const own = pods.filter((pod) => controllerOf(pod)?.uid === set.metadata.uid);
  const facts = { set, pods: own, isAway: (node: Node) => !isNodeReady(node) };
  const leftBehind = listLeftBehind({ ...facts, nodes, failures: status?.failures, nowMs: session.io.nowMs() });
  if (nodes === undefined) {
    const offline = await findUnheardBoards(session, own);
    const restIsDone = hasReachedOtherBoards(facts, leftBehind, offline);
    return { pods, offline, steps: [], unready, busy, leftBehind, restIsDone };
  }
  const steps = withBoardFaults(markLeftBehind(boardSteps({ ...facts, nodes, status, events }), leftBehind), nodes);
  const offline = nodes.filter(facts.isAway).map(({ metadata }) => metadata.name);
  return { pods, offline, steps, unready, busy, leftBehind, restIsDone: isRestDone(steps) };
}

/** A rollout also goes past a board that is connected but not ready. Its step gets the fault that the board reports. */
function withBoardFaults(steps: readonly NodeStep[], nodes: readonly Node[]): readonly NodeStep[] {
  const readiness = new Map(
    nodes.map(({ metadata, status }) => [metadata.name, findCondition(status.conditions, "Ready")]),
  );
  return steps.map((step) => {
    const ready = readiness.get(step.node);
    if (step.step !== "owed" || ready?.status !== "False") return step;
    return { ...step, why: `it is updated when this is mended: ${ready.message ?? "see `bramble status`"}` };
  });
}

/** Boards that move to their pins are waited for, unless such a move has failed, which holds the others back. */
function isRestDone(steps: readonly NodeStep[]): boolean {
  const isHeld = steps.some(({ step, leftBehind }) => step === "pinned" && leftBehind === "FailedHere");
  const rest = steps.filter(({ step, leftBehind = "Pinned" }) => leftBehind === "Pinned" && step !== "owed");
  const isDone = ({ step, why }: NodeStep) => step === "done" || (step === "pinned" && (isHeld || why === undefined));
  return rest.length > 0 && rest.every(isDone);
}

/** Adds the revision and the age of each pin. A pin without a step, as of a board that was removed, gets one. */
export async function withPinAges(
  session: ObjectSession,
  workload: PlainObject,
  steps: readonly NodeStep[],
  nowMs: number,
): Promise<readonly NodeStep[]> {
  const pins = readBoardPins(workload);
  if (pins.size === 0) return steps;
  const revisions = await readRevisions(session.request, "daemonsets", workload.metadata).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  const shown = new Set(steps.map(({ node }) => node));
  // Without the right to list Nodes there are no steps, and nothing is known about any board.
  const absence = steps.length > 0 ? { why: "the workload does not run there" } : {};
  const others = Array.from(pins.keys()).flatMap((node): NodeStep | [] =>
    shown.has(node) ? [] : { node, step: "pinned", ...absence },
  );
  return [...steps, ...others].map((step) => {
    const pin = pins.get(step.node);
    if (pin === undefined) return step;
    return { ...step, why: `${describePin(pin, revisions, nowMs)}${step.why === undefined ? "" : `; ${step.why}`}` };
  });
}

async function readProbeEvents(
  client: ApiClient,
  { metadata: { namespace = "" } }: PlainObject,
): Promise<readonly Event[]> {
  const events = await client
    .list(eventResource, { namespace, fieldSelector: "reason=Unhealthy" })
    .catch(ignoreStatus(httpStatus.forbidden));
  return events?.items ?? [];
}

export function nameWorkload(session: ObjectSession, { kind, metadata }: PlainObject): NamedWorkload {
  return { session: session.inNamespace(metadata.namespace ?? ""), words: [`${kind}/${metadata.name}`] };
}

/** Throws `UsageError` for kinds without revisions. */
export function readRevisedWorkload(session: ObjectSession, target: Target): Promise<PlainObject> {
  const { singular, plural, group } = target.kind;
  if (group !== "apps" || revisionResource(plural) === undefined)
    throw new UsageError(`a ${singular} has no revisions: use a deployment, daemonset or statefulset`);
  return readObject(session.request, session.pathOf(target));
}

export async function listRevisions(session: ObjectSession, target: Target): Promise<readonly WorkloadRevision[]> {
  return readRevisions(session.request, target.kind.plural, (await readRevisedWorkload(session, target)).metadata);
}

/** Returns the revision with this number. Throws `UsageError` if there is none. */
export function requireRevision(revisions: readonly WorkloadRevision[], number: number | undefined): WorkloadRevision {
  const found = revisions.find(({ revision }) => revision === number);
  if (found !== undefined) return found;
  const known = revisions.map(({ revision }) => revision).join(", ");
  throw new UsageError(`there is no such revision: available are ${known || "none"}`);
}
