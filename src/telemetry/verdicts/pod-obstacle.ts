/** Explains why a pod does not serve. The text becomes the reason in its application's status. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { findMissingPath } from "#api/rules/missing-path.ts";
import { isOnOfflineBoard } from "#api/rules/unheard-boards.ts";
import { toOneLine } from "#lib/one-line.ts";
import { ownValue } from "#lib/own-value.ts";
import { containerFailure } from "./container-failure.ts";

export interface Obstacle {
  /** The kind of obstacle; `obstacleKinds` lists the worst first. A `starting` pod only needs time. */
  readonly kind: (typeof obstacleKinds)[number];
  readonly words: string;
  /** When the obstacle changes if nothing else happens, in milliseconds since 1970. */
  readonly untilMs?: number | undefined;
}

export const obstacleKinds = ["data", "failure", "offline", "unscheduled", "unready", "closed", "starting"] as const;

const failureWords: Readonly<Record<string, string>> = {
  CrashLoopBackOff: "it keeps crashing",
  OOMKilled: "it ran out of memory",
  ImagePullBackOff: "its image cannot be downloaded",
  ErrImagePull: "its image cannot be downloaded",
  ErrImageNeverPull: "its image is not on the board",
  InvalidImageName: "its image has an invalid name",
  CreateContainerConfigError: "its configuration is incomplete",
};

/** How long a pod may be unscheduled before that counts, since its claim may still be waiting for a volume. */
const unscheduledMs = 10_000;
/** How long a pod may wait for a path before that counts, since a booting board may be about to create it. */
const missingPathMs = 10_000;
/** How long a container may have ended before that counts, since it may be about to start again. */
const endedMs = 10_000;
/** The time for a started program to become ready. A startup probe allows more. */
const warmUpMs = 2 * 60_000;
/** How long a pod may take to start, allowing for a large image over a slow link. */
const startingMs = 10 * 60_000;

/**
 * What is wrong with the data of a pod's claim, worst first. `missing`: it is gone. `undecided`: no new pod starts until a
 * person has chosen it. `restoring`: the fleet is bringing it back, and needs nobody.
 */
export const dataStates = ["missing", "undecided", "restoring"] as const;
export type DataState = (typeof dataStates)[number];

export const restoringWords = "its data is being restored";

/** Returns why a pod does not serve; undefined if it does, or if it has ended or is ending normally. */
export function podObstacle(
  pod: Pod,
  isOffline: (node: string) => boolean,
  nowMs: number,
  data?: DataState,
): Obstacle | undefined {
  const { nodeName } = pod.spec;
  if (isPodFinished(pod)) return undefined;
  if (data === "missing" || (data === "undecided" && !isPodReady(pod)))
    return { kind: "data", words: "its data is missing" };
  if (nodeName !== undefined && isOffline(nodeName)) return { kind: "offline", words: `${nodeName} is offline` };
  if (isTerminating(pod) || hasStopOrder(pod)) return undefined;
  const failure = containerFailure(pod, nowMs);
  if (failure !== undefined) {
    const words = ownValue(failureWords, failure.reason) ?? "its container cannot be created";
    return { kind: "failure", words, untilMs: failure.untilMs };
  }
  if (isPodReady(pod)) return undefined;
  if (data === "restoring") return { kind: "starting", words: restoringWords };
  if (awaitsReadinessAfterReturn(pod)) return { kind: "starting", words: "starting" };
  const { obstacle, fromMs } = pendingObstacleOf(pod);
  return nowMs >= fromMs ? obstacle : { kind: "starting", words: "starting", untilMs: fromMs };
}

/** Whether the pod is unready only because its board was lost. The leader restores that a moment after the return. */
function awaitsReadinessAfterReturn(pod: Pod): boolean {
  return isOnOfflineBoard(pod) && isConditionTrue(pod.status.conditions, "ContainersReady");
}

/** Returns the obstacle of a pod that is not ready, and the time from which that obstacle counts. */
function pendingObstacleOf(pod: Pod): { readonly obstacle: Obstacle; readonly fromMs: number } {
  const { metadata, spec, status } = pod;
  const createdMs = parseTimeOrZero(metadata.creationTimestamp);
  if (spec.nodeName === undefined)
    return { obstacle: { kind: "unscheduled", words: "no board can take it" }, fromMs: createdMs + unscheduledMs };
  const containers = status.containerStatuses ?? [];
  const unreadyMs = parseTimeOrZero(
    findCondition(status.conditions, "Ready")?.lastTransitionTime ?? metadata.creationTimestamp,
  );
  const path = findMissingPath(pod);
  if (path !== undefined) {
    const words = `it waits for ${toOneLine(path, 200)} on ${spec.nodeName}`;
    return { obstacle: { kind: "unready", words }, fromMs: unreadyMs + missingPathMs };
  }
  const end = containers.find(({ state, ready }) => !ready && state.terminated)?.state.terminated;
  if (end !== undefined) {
    const words = `it has ended with status ${end.exitCode}`;
    return { obstacle: { kind: "unready", words }, fromMs: parseTimeOrZero(end.finishedAt) + endedMs };
  }
  if (containers.length === 0 || containers.some(({ state, started }) => !state.running || started === false))
    return { obstacle: { kind: "unready", words: "it does not start" }, fromMs: unreadyMs + startingMs };
  const startedMs = Math.max(...containers.map(({ state }) => parseTimeOrZero(state.running?.startedAt)));
  const probeMs =
    Math.max(...spec.containers.map(({ readinessProbe }) => readinessProbe?.initialDelaySeconds ?? 0)) * 1000;
  // Allows one second of tolerance, because these times are in whole seconds.
  const wasReady = unreadyMs > startedMs + 1_000;
  return {
    obstacle: { kind: "unready", words: "it is not ready" },
    fromMs: wasReady ? 0 : startedMs + probeMs + warmUpMs,
  };
}

function parseTimeOrZero(time: string | undefined): number {
  return parseTime(time ?? "") ?? 0;
}
