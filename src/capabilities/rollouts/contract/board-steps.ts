/** How far a DaemonSet's rollout is on each board, for `bramble rollout status` and the dashboard. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Event } from "#api/kinds/event.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { describeLastExit } from "#api/rules/pod-output.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import type { BoardStep } from "#protocol/telemetry/workload-telemetry.ts";
import { describeHindrance, type LeftBehind } from "./left-behind.ts";
import { readNextVersionReadiness } from "./next-version.ts";
import { explainBusyPod, hasPassedTurn } from "./not-now.ts";
import { isNoticePod } from "./notice-pod.ts";
import { findPinsInForce } from "./pins/pins-in-force.ts";
import type { RolloutStatus } from "./rollout-state.ts";
import { explainUnreadyPod } from "./unready-pod.ts";

export interface Steps {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[];
  /** The status of the DaemonSet's RolloutState, if it has one. */
  readonly status: RolloutStatus | undefined;
  /** The events of failed probes. Their output then appears in the steps, so topics must leave them out. */
  readonly events?: readonly Event[];
  isAway(node: Node): boolean;
}

export interface NodeStep {
  readonly node: string;
  readonly step: BoardStep;
  readonly why?: string;
  readonly leftBehind?: LeftBehind["reason"];
  readonly pinnedSince?: string;
}

/** Returns the rollout step of each board that should run the pod, sorted by board name. */
export function boardSteps({ set, nodes, pods, status, events = [], isAway }: Steps): readonly NodeStep[] {
  const version = templateHash(set);
  const byBoard = Map.groupBy(
    pods.filter((pod) => !isNoticePod(pod)),
    boardOfPod,
  );
  const known = status?.version === version ? status : undefined;
  const failures = new Map(known?.failures?.filter(({ returnsTo }) => returnsTo).map((each) => [each.member, each]));
  const hasStages = known !== undefined && known.good !== undefined && known.good !== version;
  const admitted = new Set(known?.stages?.flatMap(({ members = [] }) => members));
  // The last stage is left out: it is watched for minutes after the workload counts as rolled out.
  const pins = findPinsInForce(set, pods, () => true);
  const members = nodes.filter((node) => !pins.has(node.metadata.name) && decidePlacement(set, node) === "run");
  const { observedGeneration, updatedNumberScheduled, desiredNumberScheduled } = set.status;
  const isReached = observedGeneration === set.metadata.generation && updatedNumberScheduled === desiredNumberScheduled;
  // A Project counts such a board as updated, although it is in no stage.
  const isUnchanged = (node: Node) =>
    hasStages &&
    isReached &&
    !isAway(node) &&
    !admitted.has(node.metadata.name) &&
    byBoard.get(node.metadata.name)?.every((pod) => versionOfPod(pod) !== version);
  const hasLaterStage = members.some((node) => !admitted.has(node.metadata.name) && !isUnchanged(node));
  const openStage = hasStages && hasLaterStage ? known.stages?.find(({ passed }) => !passed) : undefined;
  const pinned = nodes.flatMap((node): NodeStep | [] => {
    const { name } = node.metadata;
    const pin = pins.get(name);
    const own = byBoard.get(name) ?? [];
    // The pinned revision may select a board that the current one does not.
    if (pin === undefined || (own.length === 0 && decidePlacement(set, node) !== "run")) return [];
    const why = explainPinnedBoard(own, pin.version, isAway(node), events);
    return { node: name, step: "pinned", pinnedSince: pin.since, ...(why !== undefined && { why }) };
  });
  return members
    .map((node): NodeStep => {
      const { name } = node.metadata;
      const own = byBoard.get(name) ?? [];
      const current = own.find((pod) => !isTerminating(pod) && !isPodFinished(pod) && versionOfPod(pod) === version);
      const failure = failures.get(name);
      if (
        failure !== undefined &&
        (failure.version === version || known?.phase === "Undone" || known?.undoing !== undefined)
      ) {
        const restored = own.filter((pod) => !isTerminating(pod) && versionOfPod(pod) !== failure.version);
        if (restored.some(hasReadyContainers)) return { node: name, step: "gone back", why: failure.cause };
        // Once the restored pod exists, the failed version is not the reason why the board is not ready.
        if (restored.length === 0) return { node: name, step: "switching", why: failure.cause };
        if (!isAway(node)) return { node: name, ...stepOfNewPod(restored[0], events) };
      }
      if (current !== undefined && hasReadyContainers(current)) {
        // The board has not been heard since the undo, so nobody knows that it is well.
        if (isAway(node) && (known?.isReturn || known?.phase === "Undone" || known?.undoing !== undefined))
          return { node: name, step: "owed", why: "last seen with this version" };
        const why = findDoubt(current, hasStages);
        return why === undefined ? { node: name, step: "done" } : { node: name, step: "switching", why };
      }
      if (isAway(node)) return { node: name, step: "owed" };
      if (isUnchanged(node)) return { node: name, step: "done", why: "this revision changes nothing there" };
      if (hasStages && !admitted.has(name)) return { node: name, step: "waiting", why: "its stage has not begun" };
      return { node: name, ...stepFromPods(own, version, events) };
    })
    .map((step) => postponeDone(step, openStage?.members))
    .concat(pinned)
    .sort((one, other) => (one.node < other.node ? -1 : 1));
}

/** Marks the steps of the boards that were left behind, and adds the causes that their pods do not show. */
export function markLeftBehind(steps: readonly NodeStep[], behind: readonly LeftBehind[]): readonly NodeStep[] {
  const byBoard = new Map(behind.map((each) => [each.board, each]));
  return steps.map((step): NodeStep => {
    const own = byBoard.get(step.node);
    if (own === undefined) return step;
    const { reason } = own;
    const marked = { ...step, leftBehind: reason };
    if (step.step === "owed") return marked;
    if (reason === "DidNotWork") return { ...marked, why: describeHindrance({ reason, message: step.why }) };
    // A refusal's message names its own reason.
    if (reason === "Refused") return { ...marked, why: own.message ?? describeHindrance(own) };
    return reason === "LacksValue" ? { ...marked, why: describeHindrance(own) } : marked;
  });
}

/** Returns why a pinned board does not run its revision, if it does not. */
function explainPinnedBoard(
  pods: readonly Pod[],
  version: string,
  isAway: boolean,
  events: readonly Event[],
): string | undefined {
  const own = pods.find((pod) => !isTerminating(pod) && !isPodFinished(pod) && versionOfPod(pod) === version);
  if (own !== undefined && hasReadyContainers(own)) return undefined;
  if (isAway) return own === undefined ? "it gets that revision when it returns" : undefined;
  const { step, why = step } = stepFromPods(pods, version, events);
  return own === undefined
    ? `it does not run that revision yet: ${why}`
    : `its pod is not ready${why === step ? "" : `: ${why}`}`;
}

/** Whether the pod's containers are ready. Ignores `Ready`, which is always false on a disconnected board. */
function hasReadyContainers(pod: Pod): boolean {
  return !isTerminating(pod) && isConditionTrue(pod.status.conditions, "ContainersReady");
}

/** Returns why a pod with ready containers is not done: a readiness gate, or a crash while its version is under test. */
function findDoubt(pod: Pod, isUnderTest: boolean): string | undefined {
  const { conditions, containerStatuses = [] } = pod.status;
  if (pod.spec.readinessGates?.some(({ conditionType }) => !isConditionTrue(conditions, conditionType)))
    return explainUnreadyPod(pod)?.words;
  const crashed = containerStatuses.find(({ restartCount }) => isUnderTest && restartCount > boardRestartsOf(pod));
  return crashed && `the container ${crashed.name} runs again after it ${describeLastExit(crashed) ?? "crashed"}`;
}

function stepOfNewPod(pod: Pod | undefined, events: readonly Event[]): Omit<NodeStep, "node"> {
  const why = pod && explainUnreadyPod(pod, events)?.words;
  return { step: "switching", ...(why !== undefined && { why }) };
}

function stepFromPods(pods: readonly Pod[], version: string, events: readonly Event[]): Omit<NodeStep, "node"> {
  const busy = pods.map(explainBusyPod).find((why) => why !== undefined);
  if (busy !== undefined) return { step: "waiting", why: busy };
  if (pods.some(hasPassedTurn)) return { step: "waiting", why: "it is no longer busy, and waits for its turn" };
  const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
  const current = live.find((pod) => versionOfPod(pod) === version);
  if (current !== undefined || live.length === 0)
    return stepOfNewPod(current ?? pods.find((pod) => isPodFinished(pod) && versionOfPod(pod) === version), events);
  const announced = live.find((pod) => announcedVersion(pod)?.version === version);
  if (announced === undefined) return { step: "waiting" };
  const answer = readNextVersionReadiness(announced, version);
  if (answer === undefined || answer.reason === "Fetching") return { step: "fetching" };
  if (answer.reason === "Ready") return { step: "waiting", why: "it has the images, and waits for its turn" };
  return { step: answer.reason.startsWith("Fetch") ? "fetching" : "waiting", why: answer.message };
}

/** A pod without a probe is Ready until it crashes, so a board is done only when its stage has passed. */
function postponeDone(step: NodeStep, watched: readonly string[] = []): NodeStep {
  if (step.step !== "done" || !watched.includes(step.node)) return step;
  return { ...step, step: "switching", why: "its pod runs, and is watched until its stage has passed" };
}
