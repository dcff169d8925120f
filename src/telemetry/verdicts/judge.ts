/** Decides whether an application works. All verdicts come from this module. Pure. */

import type { SkippedRuns } from "#api/kinds/batch/cron-job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { compareNames } from "#lib/by-name.ts";
import { isFailingVerdict, type Verdict } from "#protocol/telemetry/verdict.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { UnknownBoard } from "../topics/fleet-view.ts";
import type { ClosedPort } from "./closed-port.ts";
import { type DataState, type Obstacle, obstacleKinds, podObstacle, restoringWords } from "./pod-obstacle.ts";

export interface JudgedWorkload {
  readonly resource: string;
  readonly rollout: RolloutTelemetry;
  /** The workload's pods; for a CronJob, the pods of its Jobs. */
  readonly pods: readonly Pod[];
  /** Only for a Project: one pod for each board, which stands for all its services there. */
  readonly copies?: readonly Pod[];
  /** A person has stopped this DaemonSet. */
  readonly isStopped?: boolean;
  /** Only for a CronJob: its last run has `failed`, or a run in progress is `failing`. */
  readonly lastRun?: "failed" | "failing" | undefined;
  readonly skippedRuns?: SkippedRuns | undefined;
  /** One entry for each running pod that does not answer at a port that leads to it. */
  readonly closedPorts?: readonly ClosedPort[];
  readonly findDataState?: (pod: Pod) => DataState | undefined;
}

export interface Judgement {
  readonly verdict: Verdict;
  /** The number of ready pods on online boards; for a Project, of boards that run all their services. */
  readonly running: number;
  /** The offline boards that cause the verdict. */
  readonly offline: readonly string[];
  /** Whether these boards may still run their pods, and nothing else is wrong. */
  readonly isOutOfReach?: boolean;
  /** A port at which a pod should listen by now, and does not. */
  readonly closedPort?: ClosedPort | undefined;
  /** When the verdict may change although nothing happens, in milliseconds since 1970. */
  readonly untilMs: number | undefined;
}

export function judgeWorkload(
  workload: JudgedWorkload,
  isOffline: (node: string) => boolean,
  nowMs: number,
  findUnknownBoard: (node: string) => UnknownBoard | undefined = () => undefined,
): Judgement {
  const { resource, rollout, pods, closedPorts = [], findDataState } = workload;
  const count = countPlaces(workload, isOffline);
  const { running } = count;
  const boards = rollout.boards?.map(({ node }) => node) ?? [];
  // Ignore an offline board once its pods are replaced, except for a DaemonSet, which needs a pod on that board.
  const isReplaced = rollout.boards === undefined && running >= count.desired && resource !== "cronjobs";
  const offline = isReplaced
    ? []
    : [...new Set([...boards, ...pods.flatMap((pod) => offlineBoardOf(pod, isOffline, nowMs))])]
        .filter(isOffline)
        .sort(compareNames);
  // Each board has its own copy, so those that report decide. An offline one has a problem of its own.
  const isCounted = !boards.every(isOffline);
  const closedPort = closedPorts.find(({ isStarting }) => !isStarting);
  const hasServices = workload.copies !== undefined && new Set(pods.map((pod) => podOwner(pod)?.name)).size > 1;
  const obstacles = [
    ...pods.flatMap((pod) => {
      const obstacle = podObstacle(pod, isOffline, nowMs, findDataState?.(pod));
      if (obstacle === undefined || obstacle.kind === "offline") return [];
      return hasServices ? { ...obstacle, words: `${podOwner(pod)?.name}: ${obstacle.words}` } : obstacle;
    }),
    ...(offline.length === 0 || isCounted ? [] : [{ kind: "offline", words: describeOfflineBoards(offline) } as const]),
    ...(closedPort === undefined ? [] : [{ kind: "closed", words: closedPort.words } as const]),
  ].sort((one, other) => obstacleKinds.indexOf(one.kind) - obstacleKinds.indexOf(other.kind));
  const unknown = offline.map(findUnknownBoard);
  const trouble = chooseObstacle(obstacles, unknown);
  const moments = obstacles.flatMap(({ untilMs }: Obstacle) => untilMs ?? []);
  const own =
    resource === "cronjobs"
      ? cronJobVerdict(workload, trouble?.words)
      : resource === "jobs"
        ? jobVerdict(rollout, running, trouble?.words)
        : serviceVerdict(workload, count, trouble?.words);
  const isCause = isCounted ? !isFailingVerdict(own) : trouble?.kind === "offline" && own.reason === trouble.words;
  const verdict = isCounted
    ? addOfflineBoards(own, running, boards, isOffline)
    : (isCause && findUnknownVerdict(own, count, unknown)) || own;
  return {
    verdict: addSkippedRuns(verdict, workload),
    running,
    offline: isCause ? offline : [],
    isOutOfReach: isCause && offline.length > 0 && (verdict.state === "Unknown" || !unknown.includes(undefined)),
    closedPort,
    untilMs: moments.length === 0 ? undefined : moments.reduce((one, other) => Math.min(one, other)),
  };
}

/** A place is a pod, or a board of a Project. */
interface PlaceCount {
  readonly running: number;
  /** The places whose containers have all done their work. */
  readonly completed: number;
  /** The places that should run. Offline boards count only if no other is left. */
  readonly desired: number;
}

function countPlaces(
  { rollout, pods, copies, findDataState }: JudgedWorkload,
  isOffline: (node: string) => boolean,
): PlaceCount {
  const byBoard = copies && Map.groupBy(pods.filter(isPodActive), ({ spec }) => spec.nodeName);
  const places = (copies ?? pods)
    .filter((pod) => isPodReady(pod) && !isTerminating(pod) && !isOffline(pod.spec.nodeName ?? ""))
    .map((pod) => byBoard?.get(pod.spec.nodeName) ?? [pod])
    .filter((own) => own.every((pod) => isPodReady(pod) && findDataState?.(pod) !== "missing"));
  const completed = places.filter((own) => own.every(hasCompleted)).length;
  const online = rollout.boards?.filter(({ node }) => !isOffline(node)).length;
  return {
    running: places.filter((own) => own.some((pod) => isKnownToRun(pod, isOffline))).length,
    completed,
    desired: Math.max(0, (online || (rollout.boards?.length ?? rollout.desired)) - completed),
  };
}

/** Returns a verdict such as `Running: on 28 of 30 boards; 2 are offline`. */
function addOfflineBoards(
  verdict: Verdict,
  running: number,
  boards: readonly string[],
  isOffline: (node: string) => boolean,
): Verdict {
  const offline = boards.filter(isOffline);
  if (verdict.state !== "Running" || offline.length === 0) return verdict;
  const words = [
    `on ${Math.min(running, boards.length - offline.length)} of ${boards.length} boards`,
    offline.length === 1 ? `${offline[0]} is offline` : `${offline.length} are offline`,
    verdict.reason ?? [],
  ];
  return { state: "Running", reason: words.flat().join("; ") };
}

/**
 * Chooses the reason of the verdict from `sorted`, which has the worst obstacle first. Boards that may still run their
 * pods must not hide an unready pod on another board: their absence may raise no alert for days.
 */
function chooseObstacle(
  sorted: readonly Obstacle[],
  boards: readonly (UnknownBoard | undefined)[],
): Obstacle | undefined {
  const worst = sorted.find(({ kind }) => kind !== "starting");
  if (worst?.kind !== "offline" || boards.includes(undefined)) return worst;
  return sorted.find(({ kind }) => kind === "unready" || kind === "closed") ?? worst;
}

/**
 * Returns the verdict if the offline boards that cause one may still run their pods: Unknown, unless another pod runs. `boards`
 * has an undefined entry for each board that counts as dead. With such a board an application stays Degraded, but is not Down.
 */
function findUnknownVerdict(
  verdict: Verdict,
  { running, desired }: PlaceCount,
  boards: readonly (UnknownBoard | undefined)[],
): Verdict | undefined {
  const [first] = boards.flatMap((board) => board ?? []).sort((one, other) => one.since.localeCompare(other.since));
  if (first === undefined || (verdict.state === "Degraded" && boards.includes(undefined))) return undefined;
  if (running > 0 && verdict.state === "Degraded")
    return { state: "Running", reason: `${running} of ${desired} ready; ${first.reason}` };
  return { state: "Unknown", reason: first.reason, since: first.since };
}

export function isKnownToRun(pod: Pod, isOffline: (node: string) => boolean): boolean {
  const isActive = isPodReady(pod) && !isTerminating(pod) && !hasStopOrder(pod) && !hasCompleted(pod);
  return isActive && !isOffline(pod.spec.nodeName ?? "");
}

/** A Compose service's pod stays Ready when its script has ended well, so that the services behind it start. */
function hasCompleted(pod: Pod): boolean {
  const { containerStatuses = [] } = pod.status;
  const hasEnded = containerStatuses.length > 0 && containerStatuses.every(({ state }) => state.terminated);
  return hasEnded && isPodReady(pod) && !hasStopOrder(pod);
}

function offlineBoardOf(pod: Pod, isOffline: (node: string) => boolean, nowMs: number): readonly string[] {
  return podObstacle(pod, isOffline, nowMs)?.kind === "offline" ? [pod.spec.nodeName ?? ""] : [];
}

function describeOfflineBoards([first, second, ...more]: readonly string[]): string {
  if (second === undefined) return `${first} is offline`;
  return more.length === 0 ? `${first} and ${second} are offline` : `${more.length + 2} boards are offline`;
}

/** The verdict for a workload whose pods should keep running. */
function serviceVerdict(workload: JudgedWorkload, count: PlaceCount, trouble: string | undefined): Verdict {
  const { rollout, isStopped, closedPorts = [] } = workload;
  const { running, completed, desired } = count;
  if (isStopped === true) return { state: "Stopped" };
  if (desired === 0 && completed > 0) return { state: "Stopped", reason: "completed" };
  if (desired === 0)
    return { state: "Stopped", reason: rollout.boards === undefined ? "scaled to 0" : "no board matches" };
  const isRestoring = workload.pods.some((pod) => !isPodReady(pod) && workload.findDataState?.(pod) === "restoring");
  if (isRestoring && trouble === undefined) return { state: "Updating", reason: restoringWords };
  const reason = trouble ?? (rollout.complete ? undefined : rollout.reason);
  const serving = running - closedPorts.filter(({ isServing }) => !isServing).length;
  if (reason !== undefined) return { state: serving <= 0 ? "Down" : "Degraded", reason };
  if (running === 0) return { state: "Updating", reason: "starting" };
  if (running < desired) return { state: "Updating", reason: `${running} of ${desired} ready` };
  if (closedPorts[0] !== undefined) return { state: "Updating", reason: closedPorts[0].words };
  if (rollout.complete) return { state: "Running" };
  if (rollout.suspended === true || rollout.staging?.paused)
    return { state: "Running", reason: "its rollout is paused" };
  if (rollout.staging?.approval !== undefined) return { state: "Running", reason: "its rollout waits for approval" };
  return { state: "Updating", reason: `${Math.min(rollout.updated, desired)} of ${desired} updated` };
}

function jobVerdict(rollout: RolloutTelemetry, running: number, trouble: string | undefined): Verdict {
  if (rollout.complete) return { state: "Stopped", reason: "completed" };
  if (rollout.reason !== undefined) return { state: "Down", reason: "it has failed" };
  if (rollout.suspended === true) return { state: "Stopped", reason: "suspended" };
  if (trouble !== undefined) return { state: running === 0 ? "Down" : "Degraded", reason: trouble };
  return running === 0 ? { state: "Updating", reason: "starting" } : { state: "Running" };
}

/** Counts the runs that a CronJob has skipped, while its wait lasts. */
function addSkippedRuns(verdict: Verdict, { skippedRuns }: JudgedWorkload): Verdict {
  if (skippedRuns?.because === undefined) return verdict;
  const { count, because, awaits } = skippedRuns;
  const skipped = awaits === "Date" ? because : `${count} ${count === 1 ? "run" : "runs"} skipped`;
  if (verdict.state === "Running") return { state: "Degraded", reason: skipped };
  return { ...verdict, reason: `${skipped}; ${verdict.reason}` };
}

function cronJobVerdict({ rollout, lastRun }: JudgedWorkload, trouble: string | undefined): Verdict {
  if (rollout.suspended === true) return { state: "Stopped", reason: "suspended" };
  if (lastRun === "failed") return { state: "Down", reason: "its last run failed" };
  if (trouble !== undefined) return { state: "Degraded", reason: trouble };
  if (lastRun === "failing") return { state: "Degraded", reason: "its current run is failing" };
  return rollout.desired > 0 ? { state: "Running" } : { state: "Running", reason: "waits for its next run" };
}
