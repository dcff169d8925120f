/** Tells a pod that is broken from one that is only starting, as after a power cut. Pure. */
import { memoize } from "#lib/memoize.ts";
import type { Pod } from "../kinds/pod.ts";
import { boardRestarted, boardRestartsOf, stoppedByOrder } from "../kinds/pod-disruption.ts";
import { isPodReady } from "../kinds/pod-state.ts";
import type { ContainerStatus } from "../kinds/pod-status.ts";
import { findCondition } from "../meta/condition.ts";
import { parseTime } from "../meta/time.ts";
import { findSteadyMs, type RestartFailure, restartFailure, restartsMin } from "./container-restarts.ts";

/** A pod that is not Ready for so long is no longer starting. */
const startMsMax = 600_000;
/** A condition that has changed within this time after the pod's start is still that of the board's first report. */
const firstReportMs = 2_000;

/** The waiting reasons of a container that indicate a lasting failure. */
export const failureReasons: ReadonlySet<string> = new Set([
  "CrashLoopBackOff",
  "ImagePullBackOff",
  "ErrImagePull",
  "ErrImageNeverPull",
  "InvalidImageName",
  "CreateContainerConfigError",
  "CreateContainerError",
  "RunContainerError",
]);

/** The reason of a container that waits for another one. That is no failure of its own. */
export const dependencyWaitReason = "WaitingForDependency";

/** Whether a container of the pod keeps crashing, or could never start. */
export function isFailing(pod: Pod, nowMs: number): boolean {
  return listCrashes(pod, nowMs).length > 0 || containerStatusesOf(pod).some(cannotStart);
}

/** Lengthens the time until a pod is available, if it is only Ready between two crashes. */
export function provenInMs(pod: Pod, availableInMs: number | undefined, nowMs: number): number | undefined {
  if (availableInMs === undefined) return undefined;
  // A power cut hides how the run before it would have ended.
  const interrupted = listRestarting(pod).filter(({ lastState }) => lastState.terminated?.reason === boardRestarted);
  const timesMs = [
    ...listCrashes(pod, nowMs).map(({ untilMs }) => untilMs),
    ...interrupted.map((container) => findSteadyMs(container, nowMs)),
  ];
  return Math.max(availableInMs, ...timesMs.map((untilMs = nowMs) => untilMs - nowMs));
}

/** Time until a pod that is not Ready counts as broken: 0 if it does, undefined if its status has no time to go by. */
export function brokenInMs(pod: Pod, nowMs: number): number | undefined {
  const containers = containerStatusesOf(pod);
  const ready = findCondition(pod.status.conditions, "ContainersReady");
  // No board has begun to run it, so nothing is lost with it.
  if (isUnreported(pod) || isFailing(pod, nowMs)) return 0;
  // The condition `Ready` would not do: it is false for as long as the board is away.
  if (ready?.status === "True") return undefined;
  const times = [ready?.lastTransitionTime, ...containers.map(({ state }) => state.running?.startedAt)];
  const timesMs = times.flatMap((time) => parseTime(time ?? "") ?? []);
  return timesMs.length === 0 ? undefined : Math.max(0, Math.max(...timesMs) + startMsMax - nowMs);
}

export function isUnreported(pod: Pod): boolean {
  return findCondition(pod.status.conditions, "ContainersReady") === undefined && containerStatusesOf(pod).length === 0;
}

/** Whether the pod's containers have not been ready since its start. False if a restart of the board may hide that. */
export function hasNeverWorked(pod: Pod): boolean {
  const { conditions, startTime } = pod.status;
  const ready = findCondition(conditions, "ContainersReady");
  if (ready?.status === "True" || isPodReady(pod) || boardRestartsOf(pod) > 0) return false;
  if (ready === undefined) return true;
  const changedMs = parseTime(ready.lastTransitionTime ?? "");
  if (changedMs === undefined) return false;
  const isBefore = (time = "", marginMs = 0) => changedMs < (parseTime(time) ?? 0) + marginMs;
  // A slow board reports later, but still before the first run of its containers.
  const firstRuns = containerStatusesOf(pod).filter(({ restartCount }) => restartCount === 0);
  return isBefore(startTime, firstReportMs) || firstRuns.some(({ state }) => isBefore(state.running?.startedAt, 1));
}

/**
 * Time until a Ready pod has shown that it does not crash. Without a probe, a container is ready as soon as it starts, so
 * it must run for `runMs`. One that has crashed before must do that in any case, and run steadily.
 */
export function settledInMs(pod: Pod, runMs: number, nowMs: number): number {
  const waitsMs = (pod.status.containerStatuses ?? []).map((container) => {
    const { readinessProbe, startupProbe } = pod.spec.containers.find(({ name }) => name === container.name) ?? {};
    const startedMs = parseTime(container.state.running?.startedAt ?? "") ?? Number.NEGATIVE_INFINITY;
    // The board's clock may be ahead or behind.
    const leftMs = Math.abs(nowMs - startedMs) < runMs ? startedMs + runMs - nowMs : 0;
    if (container.restartCount > boardRestartsOf(pod))
      return Math.max(leftMs, (findSteadyMs(container, nowMs) ?? nowMs) - nowMs);
    return readinessProbe === undefined && startupProbe === undefined ? leftMs : 0;
  });
  return Math.max(0, ...waitsMs);
}

function listCrashes(pod: Pod, nowMs: number): RestartFailure[] {
  return listRestarting(pod).flatMap((container) => restartFailure(container, boardRestartsOf(pod), nowMs) ?? []);
}

/** Lists the containers that have ended several times by themselves. Each plan of a rollout asks this for all pods. */
const listRestarting = memoize((pod: Pod): readonly ContainerStatus[] => {
  const boardRestarts = boardRestartsOf(pod);
  // `restartCount` includes an end only once the next run has begun.
  const countEnds = ({ restartCount, state }: ContainerStatus) => restartCount + (state.running === undefined ? 1 : 0);
  return containerStatusesOf(pod).filter((container) => countEnds(container) - boardRestarts >= restartsMin);
});

/** A container that has run before may only wait for something that starts with its board, such as a device. */
function cannotStart({ state: { waiting }, lastState, restartCount }: ContainerStatus): boolean {
  const isPrepared = ["ContainerCreating", "PodInitializing", dependencyWaitReason, stoppedByOrder].includes(
    waiting?.reason ?? "",
  );
  return waiting !== undefined && !isPrepared && restartCount === 0 && lastState.terminated === undefined;
}

function containerStatusesOf({ status }: Pod): readonly ContainerStatus[] {
  const { initContainerStatuses, containerStatuses = [] } = status;
  return initContainerStatuses === undefined ? containerStatuses : [...initContainerStatuses, ...containerStatuses];
}
