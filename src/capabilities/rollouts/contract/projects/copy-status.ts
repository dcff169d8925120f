/** Sums up the statuses of a board's pods of one Project: the copy is as well as its worst service. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsCondition, boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isPodReady } from "#api/kinds/pod-state.ts";
import type { ContainerStatus, PodStatus } from "#api/kinds/pod-status.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { parseTime } from "#api/meta/time.ts";
import { dependencyWaitReason, failureReasons, isUnreported } from "#api/rules/pod-health.ts";
import { nextVersionCondition } from "../next-version.ts";
import { mayStopCondition, passedTurnCondition } from "../not-now-names.ts";
import { wentBackReason } from "../trial.ts";
import { copyMark } from "./membership.ts";

/** An unchanged service may crash while its siblings are replaced, and for this long after they are ready. */
const recoveryMs = 10_000;

/** The board's answers, which it gives on the speaker. */
const answerTypes = [nextVersionCondition, mayStopCondition, passedTurnCondition];

interface CopyFacts {
  /** The services that are left out, unless no other is there. */
  readonly broken: readonly string[];
  /** Whether the board has its turn, in which no service counts as missing. */
  readonly isLeaving: boolean;
}

export function summarizeStatus(pods: readonly Pod[], speaker: Pod, facts: CopyFacts): PodStatus {
  const status =
    pods.find(({ status }) => status.reason === wentBackReason)?.status ?? findWorstStatus(pods, speaker, facts);
  const isAnswer = ({ type }: { readonly type: string }) => answerTypes.includes(type);
  const answers = speaker.status.conditions?.filter(isAnswer) ?? [];
  return { ...status, conditions: [...(status.conditions ?? []).filter((each) => !isAnswer(each)), ...answers] };
}

function findWorstStatus(pods: readonly Pod[], speaker: Pod, { broken, isLeaving }: CopyFacts): PodStatus {
  if (pods.every(isPodFinished) || pods.every(isUnreported)) return (pods.find(isUnschedulable) ?? speaker).status;
  const byService = new Map(pods.map((pod) => [controllerOf(pod)?.name ?? "", pod]));
  const services = (!isLeaving && copyMark.read(speaker).value?.services) || [...byService.keys()];
  const working = services.filter((name) => !broken.includes(name));
  const counted = working.length > 0 ? working : services;
  const reported = counted.flatMap((name) => byService.get(name) ?? []);
  const changed = reported.filter((pod) => copyMark.read(pod).value?.joined === undefined);
  // All pods have joined if this version has overtaken one that was the same on their board.
  const boots = Math.max(0, ...(changed.length > 0 ? changed : reported).map(boardRestartsOf));
  const statuses = counted.map((name) => {
    const pod = byService.get(name);
    const isThere = pod !== undefined && !isPodFinished(pod) && !isUnreported(pod);
    return isThere ? withOwnCrashes(pod, boots, changed) : describeAbsence(name, pod);
  });
  const [worst = speaker.status] = statuses.toSorted(
    (one, other) => rank(other) - rank(one) || readyMs(other) - readyMs(one),
  );
  // Among pods that work, a restart of any one must show.
  return rank(worst) > 1
    ? worst
    : { ...worst, containerStatuses: statuses.flatMap((each) => each.containerStatuses ?? []) };
}

/** The higher, the worse. A service that waits for another explains less than that other one. */
function rank(status: PodStatus): number {
  if (isConditionTrue(status.conditions, "ContainersReady")) return isPodReady({ status }) ? 0 : 1;
  const containers = status.containerStatuses ?? [];
  const reasons = containers.map(({ state }) => state.waiting?.reason ?? "");
  const isFailing = reasons.some((reason) => failureReasons.has(reason) || reason === unschedulable);
  if (isFailing || containers.some(({ state, ready }) => !ready && state.terminated !== undefined)) return 4;
  return reasons.includes(dependencyWaitReason) ? 2 : 3;
}

function readyMs({ conditions }: PodStatus): number {
  return parseTime(findCondition(conditions, "ContainersReady")?.lastTransitionTime ?? "") ?? 0;
}

const unschedulable = "Unschedulable";

function isUnschedulable({ status }: Pod): boolean {
  return findCondition(status.conditions, "PodScheduled")?.status === "False";
}

/** The status of a service whose pod is missing, has ended or has not begun, while other services run. */
function describeAbsence(name: string, pod: Pod | undefined): PodStatus {
  const waiting =
    pod !== undefined && isUnschedulable(pod)
      ? { reason: unschedulable, message: `${name}: ${findCondition(pod.status.conditions, "PodScheduled")?.message}` }
      : {
          reason: "ContainerCreating",
          ...((pod === undefined || isPodFinished(pod)) && { message: `the service ${name} has no pod` }),
        };
  return {
    phase: "Pending",
    conditions: [{ type: "ContainersReady", status: "False" }],
    containerStatuses: [
      { name, image: "", imageID: "", state: { waiting }, lastState: {}, ready: false, restartCount: 0 },
    ],
  };
}

/** Counts the pod's restarts that were not caused by its board or ordered by a user. */
export function countCrashes(pod: Pod): number {
  const counts = (pod.status.containerStatuses ?? []).map(({ restartCount }) => restartCount);
  return Math.max(0, Math.max(0, ...counts) - boardRestartsOf(pod));
}

/**
 * Returns the pod's status as if it had begun with the `changed` pods, since which the board has restarted `boots` times.
 * So the earlier crashes of an unchanged service say nothing against the revision.
 */
export function withOwnCrashes(pod: Pod, boots: number, changed: readonly Pod[]): PodStatus {
  const joined = copyMark.read(pod).value?.joined;
  const ownBoots = boardRestartsOf(pod);
  if (joined === undefined && ownBoots === boots) return pod.status;
  const isExcused = ({ state, lastState }: ContainerStatus) => {
    const endedMs = parseTime((state.terminated ?? lastState.terminated)?.finishedAt ?? "") ?? 0;
    const wasAway = ({ status }: Pod) => rank(status) > 1 || endedMs < readyMs(status) + recoveryMs;
    return joined !== undefined && changed.some(wasAway);
  };
  const recount = (container: ContainerStatus) => {
    const crashes = isExcused(container) ? 0 : container.restartCount - ownBoots - (joined?.crashes ?? 0);
    return { ...container, restartCount: Math.max(0, crashes) + boots };
  };
  const { conditions = [], containerStatuses } = pod.status;
  const counter = boardRestartsCondition(boots);
  const others = conditions.filter(({ type }) => type !== boardRestartsCondition(1)?.type);
  return {
    ...pod.status,
    conditions: counter ? [...others, counter] : others,
    containerStatuses: containerStatuses?.map(recount),
  };
}
