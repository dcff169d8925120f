/** Reads the objects, other than the workload, that show a rollout's progress. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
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
import { isProject, readSelectedPods, readStoredRevisions } from "../contract/history/read-history.ts";
import { hasReachedOtherBoards, type LeftBehind, listLeftBehind } from "../contract/left-behind.ts";
import { explainBusyPod } from "../contract/not-now.ts";
import { isNoticePod } from "../contract/notice-pod.ts";
import { describePin } from "../contract/pins/describe-pins.ts";
import { partsOf } from "../contract/projects/board-copies.ts";
import { projectResource } from "../contract/projects/project.ts";
import { projectAsSet } from "../contract/projects/revisions.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";
import { explainUnreadyPod, type UnreadyCause } from "../contract/unready-pod.ts";
import { isProjectTarget } from "./named-rollouts.ts";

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

/** The objects that rarely change. Each list is undefined if the user may not read it. */
export interface RolloutContext {
  /** The current one is last. */
  readonly revisions: readonly WorkloadRevision[] | undefined;
  /** Also undefined for a workload that has no pod on each board. */
  readonly nodes: readonly Node[] | undefined;
}

/** A board that goes away changes the workload's status. The lists are read again then, and at every so many looks. */
const looksMax = 8;

export function createContextReader(session: ObjectSession): (workload: PlainObject) => Promise<RolloutContext> {
  let looks = 0;
  let known: (RolloutContext & { readonly version: string }) | undefined;
  const unlessForbidden = ignoreStatus(httpStatus.forbidden);
  return async (workload) => {
    const version = `${workload.metadata.resourceVersion} ${Math.floor(looks / looksMax)}`;
    looks += 1;
    if (known?.version === version) return known;
    const [stored, nodes] = await Promise.all([
      readStoredRevisions(session.request, workload).catch(unlessForbidden),
      viewAsSet(workload) && new ApiClient(session.api).list(nodeResource).catch(unlessForbidden),
    ]);
    known = { version, revisions: stored?.revisions, nodes: nodes?.items };
    return known;
  };
}

/** Undefined unless the workload is a DaemonSet, or a Project with a revision. */
export function viewAsSet(workload: PlainObject): DaemonSet | undefined {
  return isProject(workload)
    ? projectAsSet(projectResource.schema.parse(workload))
    : daemonSetResource.schema.safeParse(workload).data;
}

/** The pods of a Project are its boards' copies. */
export async function readPodProgress(
  session: ObjectSession,
  workload: PlainObject,
  status: RolloutStatus | undefined,
  { nodes }: RolloutContext,
): Promise<PodProgress> {
  const pods = await readSelectedPods(session.request, workload);
  if (pods === undefined) return { ...withoutBoards, pods: [], unready: [], busy: [] };
  const client = new ApiClient(session.api);
  const waiting = pods.filter((pod) => isPodActive(pod) && !isPodReady(pod) && !isNoticePod(pod));
  const events = waiting.length === 0 ? [] : await readProbeEvents(client, workload, waiting);
  const unready = waiting.flatMap((pod) => {
    const cause = explainUnreadyPod(pod, events);
    return cause === undefined ? [] : { ...cause, pod };
  });
  const busy = pods.filter((pod) => explainBusyPod(pod) !== undefined);
  const set = viewAsSet(workload);
  if (set === undefined) return { ...withoutBoards, pods, unready, busy };
  const own = pods.filter((pod) => isProject(workload) || controllerOf(pod)?.uid === set.metadata.uid);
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
    return {
      ...step,
      isConnected: true,
      why: `it is updated when this is mended: ${ready.message ?? "see `bramble status`"}`,
    };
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
export function withPinAges(
  workload: PlainObject,
  { revisions }: RolloutContext,
  steps: readonly NodeStep[],
  nowMs: number,
): readonly NodeStep[] {
  const pins = readBoardPins(workload);
  if (pins.size === 0) return steps;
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

/** An event of any pod of a board's copy counts for the copy. */
async function readProbeEvents(
  client: ApiClient,
  { metadata: { namespace = "" } }: PlainObject,
  pods: readonly Pod[],
): Promise<readonly Event[]> {
  const events = await client
    .list(eventResource, { namespace, fieldSelector: "reason=Unhealthy" })
    .catch(ignoreStatus(httpStatus.forbidden));
  const uids = new Map(pods.flatMap((pod) => partsOf(pod).map(({ metadata }) => [metadata.uid, pod.metadata.uid])));
  return (events?.items ?? []).map((event) => ({
    ...event,
    involvedObject: { ...event.involvedObject, uid: uids.get(event.involvedObject.uid) },
  }));
}

export function hasRevisions(target: Target): boolean {
  return (
    isProjectTarget(target) || (target.kind.group === "apps" && revisionResource(target.kind.plural) !== undefined)
  );
}

/** Throws `UsageError` for kinds without revisions. */
export function readRevisedWorkload(session: ObjectSession, target: Target): Promise<PlainObject> {
  if (!hasRevisions(target))
    throw new UsageError(`a ${target.kind.singular} has no revisions: use a deployment, daemonset or statefulset`);
  return readObject(session.request, session.pathOf(target));
}

export async function listRevisions(session: ObjectSession, target: Target): Promise<readonly WorkloadRevision[]> {
  return readRevisions(session.request, target.kind.plural, (await readRevisedWorkload(session, target)).metadata);
}

/** Returns the revision with this number. Throws `UsageError` if there is none. */
export function requireRevision(revisions: readonly WorkloadRevision[], number: number | undefined): WorkloadRevision {
  const found = revisions.find(({ revision }) => revision === number);
  if (found !== undefined) return found;
  const known = revisions.map(({ revision }) => revision).sort((one, other) => one - other);
  throw new UsageError(`there is no such revision: available are ${known.join(", ") || "none"}`);
}
