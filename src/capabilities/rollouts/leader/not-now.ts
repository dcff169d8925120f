/** The leader's side of "not now" (`contract/not-now.ts`): it writes the requests, gives the turns, and withdraws both. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { restartingAnnotation } from "#api/rules/changed-values.ts";
import { hashLabel, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { revisionHistoryKey } from "#api/rules/deployment/names.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { type Controller, done } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { DaemonSetRules } from "#controllers/daemon-set/board-view.ts";
import { isOutdated } from "#controllers/daemon-set/rollout.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import type { PlannedStops, StopChecks, UpdatedWorkload } from "#controllers/stop-checks.ts";
import type { SuccessorWaits } from "#controllers/successors.ts";
import type { DaemonSetGate } from "#controllers/update-gates.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  createSayChecks,
  explainBusyPod,
  hasPassedTurn,
  isBeingStopped,
  readStopAnswer,
  type SayChecks,
  type StopRequest,
  stopRequest,
  withoutStop,
} from "../contract/not-now.ts";
import { stopRequestAnnotation } from "../contract/not-now-names.ts";
import { projectResource } from "../contract/projects/project.ts";
import type { RolloutReader } from "./stages/rollout-reader.ts";
import { daemonSetView, deploymentView, statefulSetView } from "./stages/views.ts";
import type { Revision, WorkloadView } from "./stages/workload.ts";

interface Stops extends PlannedStops {
  /** By default, the template has changed. */
  readonly cause?: StopRequest["cause"];
  /** Whether a pod that is not due keeps its request. By default none does. */
  readonly isWaiting?: (pod: Pod) => boolean;
  /** Whether a pod is stopped without being asked. By default, those of a version that is being undone. */
  readonly isExempt?: (pod: Pod) => boolean;
}

/** Has the boards ask their containers before an update stops them. */
export class BusyPods implements StopChecks {
  readonly isUndone: IsUndone;
  readonly #checks: SayChecks;
  readonly #nodes: Informer<Node>;
  readonly #writer: PodWriter;

  constructor(context: ControllerContext, rollouts: RolloutReader) {
    this.isUndone = createUndoCheck(context, rollouts);
    this.#checks = createSayChecks(
      context.informers.for(podResource).cache,
      context.informers.for(projectResource).cache,
    );
    this.#nodes = context.informers.for(nodeResource);
    this.#writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));
  }

  readonly isInQuestion = (pod: Pod): boolean =>
    this.#checks.hasQuestion(pod) || stopRequest.read(pod).state !== "absent";

  async ask(workload: UpdatedWorkload, stops: Stops, signal: AbortSignal): Promise<SuccessorWaits> {
    const pods = stops.pods.filter(this.isInQuestion);
    if (pods.length === 0) return new Map();
    const { cause = "template", isWaiting = () => false, isChosen = () => true } = stops;
    const { isExempt = (pod) => this.isUndone(workload, pod) } = stops;
    const due = new Set(stops.due.map(({ metadata }) => metadata.uid));
    const isDue = (pod: Pod) => due.has(pod.metadata.uid);
    const { requests, waits } = planStops({
      cause,
      // A Deployment or StatefulSet counts a deleted pod as gone, so only a DaemonSet can give it another turn.
      // A Project does that only for its revisions.
      passesTurn:
        workload.kind === "DaemonSet" &&
        workload.spec.updateStrategy.type === "RollingUpdate" &&
        (cause === "template" || !pods.some(({ metadata }) => metadata.labels?.[podProjectLabel])),
      pods,
      isAsked: (pod) =>
        (isDue(pod) || stopRequest.read(pod).state !== "absent") && this.hasSay(workload, pod) && !isExempt(pod),
      isDue,
      isWaiting,
      isAway: (pod) => {
        const node = this.#boardOf(pod);
        return node === undefined || !isNodeReady(node);
      },
      isChosen,
    });
    const changes = Array.from(requests, ([pod, request]) => ({
      pod,
      annotations: { [stopRequestAnnotation]: request === undefined ? null : stopRequest.text(request) },
    }));
    await this.#writer.annotate(changes, signal);
    return waits;
  }

  /** Whether the pod or a sibling has a question that its board can ask, and that nobody has overridden. */
  hasSay(workload: UpdatedWorkload, pod: Pod): boolean {
    const isOverridden = this.#checks.isOverridden(pod, workload);
    return this.#checks.hasQuestion(pod) && this.#boardOf(pod) !== undefined && !isOverridden && !isPodFinished(pod);
  }

  rankForDeletion(pod: Pod): number {
    const request = stopRequest.read(pod).value;
    return request === undefined ? 0 : request.turn === undefined ? 1 : -1;
  }

  #boardOf({ spec }: Pod): Node | undefined {
    return this.#nodes.cache.get(spec.nodeName ?? "");
  }
}

interface StopFacts extends Omit<StopRequest, "turn"> {
  /** The workload's pods that have a question or a request. */
  readonly pods: readonly Pod[];
  /** Whether the pod's container has a say. If not, the pod loses its request, also during its turn. */
  isAsked(pod: Pod): boolean;
  /** Whether the controller would stop the pod now. */
  isDue(pod: Pod): boolean;
  /** Whether a pod that is not due keeps its request, because only its turn is missing. */
  isWaiting(pod: Pod): boolean;
  isAway(pod: Pod): boolean;
  /** Whether the controller really stops this due pod, given that all of `staying` must stay. */
  isChosen(pod: Pod, staying: ReadonlySet<Pod>): boolean;
}

interface StopPlan {
  /** The requests to write. Undefined withdraws one. */
  readonly requests: ReadonlyMap<Pod, StopRequest | undefined>;
  /** The pods that must not be stopped now, or that their boards keep running. */
  readonly waits: ReadonlyMap<Pod, SuccessorWait>;
}

/** Decides which pods are asked whether they may stop, which must stay, and which get their turn. Pure. */
function planStops(facts: StopFacts): StopPlan {
  const waits = new Map(
    facts.pods.filter(facts.isAsked).flatMap((pod) => {
      const wait = findWait(pod, facts);
      return wait === undefined ? [] : [[pod, wait] as const];
    }),
  );
  const staying = new Set(waits.keys());
  const requests = facts.pods
    .map((pod) => [pod, chooseRequest(pod, facts, staying)] as const)
    .filter(([pod, request]) => !sameJson(request, stopRequest.read(pod).value));
  return { requests: new Map(requests), waits };
}

function findWait(pod: Pod, { isDue, isAway }: StopFacts): SuccessorWait | undefined {
  const { name } = pod.metadata;
  const busy = explainBusyPod(pod);
  // An offline board cannot answer. It gets a turn, and so asks when it returns.
  if (isAway(pod) || (!isBeingStopped(pod) && !isDue(pod))) return undefined;
  if (!isBeingStopped(pod) && stopRequest.read(pod).value?.turn !== undefined) return undefined;
  if (busy !== undefined) return { reason: "Busy", message: `${name} on ${pod.spec.nodeName} is busy: ${busy}` };
  if (isBeingStopped(pod) || readStopAnswer(pod) !== undefined) return undefined;
  return { reason: "Asking", message: `${name} on ${pod.spec.nodeName} is asked whether it may stop` };
}

function chooseRequest(pod: Pod, facts: StopFacts, staying: ReadonlySet<Pod>): StopRequest | undefined {
  const present = stopRequest.read(pod).value;
  const isDue = facts.isDue(pod);
  // Its board would stop such a pod as soon as the request is gone, whatever the budget.
  if (hasPassedTurn(pod) && !isDue) return facts.isWaiting(pod) ? present : undefined;
  if (!facts.isAsked(pod)) return present?.cause === "restart" ? present : undefined;
  const hasTurn = isDue && !staying.has(pod) && facts.isChosen(pod, staying);
  if (isBeingStopped(pod))
    return present && hasTurn && hasPassedTurn(pod) ? { ...present, turn: (present.turn ?? 0) + 1 } : present;
  const { cause, passesTurn } = facts;
  const asking = { cause, ...(passesTurn && { passesTurn }) };
  if (isDue) return hasTurn ? { ...asking, turn: 1 } : asking;
  if (present?.cause !== cause) return present;
  return facts.isWaiting(pod) || facts.isAway(pod) ? asking : undefined;
}

/** Whether the rollout has given up the pod's version, or the template has returned to an earlier one. */
type IsUndone = (workload: UpdatedWorkload, pod: Pod) => boolean;

/** Tells an undo, which no container may delay, from an update. */
function createUndoCheck({ informers }: ControllerContext, rollouts: RolloutReader): IsUndone {
  const stored = informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
  const sets = informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
  const withoutPods = { nodes: new Map(), podsOf: () => [] };

  function viewOf(workload: UpdatedWorkload): WorkloadView {
    const { uid = "" } = workload.metadata;
    if (workload.kind === "Deployment") return deploymentView(workload, sets.get(uid), withoutPods);
    if (workload.kind === "DaemonSet") return daemonSetView(workload, stored.get(uid), withoutPods);
    return statefulSetView(workload, stored.get(uid), withoutPods);
  }

  return (workload, pod) => {
    const { version, revisions, versionOf } = viewOf(workload);
    const own = versionOf(pod);
    if (own === undefined) return false;
    const limits = rollouts.limitsFor(workload, () => version);
    const member = workload.kind === "DaemonSet" ? (pod.spec.nodeName ?? "") : pod.metadata.name;
    if (limits !== undefined && limits !== "pending" && limits.isGivenUp(member, own)) return true;
    const [current, running] = [version, own].map((wanted) => revisions.find((each) => each.version === wanted));
    return current !== undefined && running !== undefined && firstNumberOf(current) < firstNumberOf(running);
  };
}

/** A revision gets a new number each time that the template returns to it. */
function firstNumberOf({ number, object }: Revision): number {
  const earlier = object.metadata.annotations?.[revisionHistoryKey]?.split(",").map(Number) ?? [];
  return Math.min(number, ...earlier.filter((each) => each > 0));
}

/** Adds "not now" to a DaemonSet's gate: a busy board passes its turn on, also if its pod is deleted already. */
export function withStopQuestions<Gate extends DaemonSetRules & Pick<DaemonSetGate, "pods">>(
  gate: Gate,
  set: DaemonSet,
  busyPods: BusyPods,
  nodeOf: (pod: Pod) => Node | undefined,
): Gate & Pick<DaemonSetGate, "findBusyPods"> {
  /** To the plan, a pod that its board keeps running uses no budget, and waits for a turn like any outdated pod. */
  function asPlanned(pod: Pod): Pod {
    const node = hasPassedTurn(pod) ? nodeOf(pod) : undefined;
    if (node === undefined) return pod;
    const kept = withoutStop(pod);
    if ((gate.pinnedVersionOf?.(node) ?? gate.versionFor(node, [kept])) !== versionOfPod(pod)) return kept;
    // A deleted pod must be replaced even if its version is wanted again.
    return { ...kept, metadata: { ...kept.metadata, labels: { ...kept.metadata.labels, [hashLabel]: "deleted" } } };
  }

  /** A pin is an update, also to an earlier revision. */
  function isUndone(pod: Pod): boolean {
    const node = nodeOf(pod);
    return node !== undefined && gate.pinnedVersionOf?.(node) === undefined && busyPods.isUndone(set, pod);
  }

  const holds = (pod: Pod) => explainBusyPod(pod) !== undefined && busyPods.hasSay(set, pod) && !isUndone(pod);

  return {
    ...gate,
    pods: gate.pods.map(asPlanned),
    passesTurn: (board) => gate.passesTurn(board) || board.live.some(holds),
    async findBusyPods({ boards, remove }, signal) {
      if (!gate.pods.some(busyPods.isInQuestion)) return new Set();
      const byName = new Map(boards.map((board) => [board.name, board]));
      const boardOf = (pod: Pod) => byName.get(pod.spec.nodeName ?? "");
      const isUpdated = (pod: Pod) => boardOf(pod)?.placement === "run";
      const waits = await busyPods.ask(
        set,
        {
          pods: gate.pods,
          due: remove.filter(isUpdated),
          isWaiting(pod) {
            if (hasPassedTurn(pod)) return isUpdated(pod) && set.spec.updateStrategy.type === "RollingUpdate";
            const board = boardOf(pod);
            return board !== undefined && isOutdated(board) && gate.mayReplace(board);
          },
          isExempt: (pod) => !isUpdated(pod) || isUndone(pod),
        },
        signal,
      );
      const staying = new Set(Array.from(waits.keys(), ({ metadata }) => metadata.uid));
      return new Set(remove.filter(({ metadata }) => staying.has(metadata.uid)));
    },
  };
}

/** A deleted pod that its board keeps running is not restarting yet. Its DaemonSet's controller gives it another turn. */
export function asWaitingForTurn(pod: Pod): Pod {
  if (!hasPassedTurn(pod)) return pod;
  const kept = withoutStop(pod);
  const { [restartingAnnotation]: _, ...annotations } = kept.metadata.annotations ?? {};
  return { ...kept, metadata: { ...kept.metadata, annotations } };
}

/** Returns why each busy pod is not restarted now, by its uid. */
export function listBusyDelays(
  workload: UpdatedWorkload,
  pods: readonly Pod[],
  busyPods: BusyPods,
): ReadonlyMap<string, string> {
  const busy = pods.filter((pod) => hasPassedTurn(pod) || (explainBusyPod(pod) && busyPods.hasSay(workload, pod)));
  return new Map(
    busy.map((pod) => [
      pod.metadata.uid ?? "",
      `${pod.metadata.name} is busy: ${explainBusyPod(pod) ?? "it has passed its turn"}`,
    ]),
  );
}

/** Whether the pod's board may keep it running, although it is deleted. */
function mayBeKept(pod: Pod): boolean {
  return isTerminating(pod) && pod.metadata.annotations?.[stopRequestAnnotation] !== undefined;
}

const byNamespaceIfKept = (pod: Pod) => (mayBeKept(pod) ? [pod.metadata.namespace ?? ""] : []);

/** A stopped DaemonSet is left out, because its controller withdraws the requests itself. */
function isEnding(workload: UpdatedWorkload): boolean {
  return isTerminating(workload) || (workload.kind !== "DaemonSet" && workload.spec.replicas === 0);
}

/** Withdraws the requests of deleted pods whose workload is deleted or stopped too, because only an update asks. */
export function orphanedRequestsController(context: ControllerContext): Controller {
  const { informers } = context;
  const pods = informers.for(podResource);
  const workloads = new Map<string, Informer<UpdatedWorkload>>([
    ["daemonsets", informers.for(daemonSetResource)],
    ["deployments", informers.for(deploymentResource)],
    ["statefulsets", informers.for(statefulSetResource)],
  ]);
  const keptPods = pods.cache.indexBy(byNamespaceIfKept);
  const writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));

  function isOrphaned(pod: Pod): boolean {
    const { resource = "", name } = podOwner(pod) ?? {};
    const informer = workloads.get(resource);
    // No turn would ever come for a pod without a workload.
    if (informer === undefined) return hasPassedTurn(pod);
    const workload = informer.cache.get(`${pod.metadata.namespace}/${name}`);
    if (workload === undefined || isEnding(workload)) return true;
    return workload.kind !== "Deployment" && workload.metadata.uid !== controllerOf(pod)?.uid;
  }

  return defineController(context, {
    name: "orphaned-stop-requests",
    concurrency: 1,
    watches: [
      watch(pods, ({ key, object }) => (mayBeKept(object) ? [key] : [])),
      ...Array.from(workloads.values(), (informer) =>
        watch(informer, ({ type, object }) =>
          type === "deleted" || isEnding(object) ? keptPods.get(object.metadata.namespace ?? "").map(objectKey) : [],
        ),
      ),
    ],
    async reconcile(key, signal) {
      const pod = pods.cache.get(key);
      if (pod !== undefined && mayBeKept(pod) && isOrphaned(pod))
        await writer.annotate([{ pod, annotations: { [stopRequestAnnotation]: null } }], signal);
      return done;
    },
  });
}
