/** Decides whether an application works. All verdicts come from this module. Pure. */

import type { SkippedRuns } from "#api/kinds/batch/cron-job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import type { Verdict } from "#protocol/telemetry/verdict.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { UnknownBoard } from "../topics/fleet-view.ts";
import type { ClosedPort } from "./closed-port.ts";
import { type DataState, type Obstacle, obstacleKinds, podObstacle, restoringWords } from "./pod-obstacle.ts";

export interface JudgedWorkload {
  readonly resource: string;
  readonly rollout: RolloutTelemetry;
  /** The workload's pods; for a CronJob, the pods of its Jobs. */
  readonly pods: readonly Pod[];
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
  /** The number of ready pods on online boards. */
  readonly running: number;
  /** The offline boards that cause the verdict. */
  readonly offline: readonly string[];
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
  const running = pods.filter((pod) => isKnownToRun(pod, isOffline) && findDataState?.(pod) !== "missing").length;
  const boards = rollout.boards?.map(({ node }) => node) ?? [];
  // Ignore an offline board once its pods are replaced, except for a DaemonSet, which needs a pod on that board.
  const isReplaced = rollout.boards === undefined && running >= rollout.desired && resource !== "cronjobs";
  const offline = isReplaced
    ? []
    : [...new Set([...boards, ...pods.flatMap((pod) => offlineBoardOf(pod, isOffline, nowMs))])]
        .filter(isOffline)
        .sort();
  const closedPort = closedPorts.find(({ isStarting }) => !isStarting);
  const obstacles = [
    ...pods
      .flatMap((pod) => podObstacle(pod, isOffline, nowMs, findDataState?.(pod)) ?? [])
      .filter(({ kind }) => kind !== "offline"),
    ...(offline.length === 0 ? [] : [{ kind: "offline", words: describeOfflineBoards(offline) } as const]),
    ...(closedPort === undefined ? [] : [{ kind: "closed", words: closedPort.words } as const]),
  ].sort((one, other) => obstacleKinds.indexOf(one.kind) - obstacleKinds.indexOf(other.kind));
  const trouble = chooseObstacle(obstacles, offline.map(findUnknownBoard));
  const moments = obstacles.flatMap(({ untilMs }: Obstacle) => untilMs ?? []);
  const verdict =
    resource === "cronjobs"
      ? cronJobVerdict(workload, trouble?.words)
      : resource === "jobs"
        ? jobVerdict(rollout, running, trouble?.words)
        : serviceVerdict(workload, running, trouble?.words);
  const causes = trouble?.kind === "offline" && verdict.reason === trouble.words ? offline : [];
  return {
    verdict: addSkippedRuns(findUnknownVerdict(verdict, causes.map(findUnknownBoard)) ?? verdict, workload),
    running,
    offline: causes,
    closedPort,
    untilMs: moments.length === 0 ? undefined : moments.reduce((one, other) => Math.min(one, other)),
  };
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
 * Returns the verdict Unknown if the offline boards that cause a verdict may still run their pods. `boards` has an
 * undefined entry for each board that counts as dead. With such a board an application stays Degraded, but is not Down.
 */
function findUnknownVerdict(verdict: Verdict, boards: readonly (UnknownBoard | undefined)[]): Verdict | undefined {
  const [first] = boards.flatMap((board) => board ?? []).sort((one, other) => one.since.localeCompare(other.since));
  if (first === undefined || (verdict.state === "Degraded" && boards.includes(undefined))) return undefined;
  return { state: "Unknown", reason: first.reason, since: first.since };
}

export function isKnownToRun(pod: Pod, isOffline: (node: string) => boolean): boolean {
  return isPodReady(pod) && !isTerminating(pod) && !hasStopOrder(pod) && !isOffline(pod.spec.nodeName ?? "");
}

function offlineBoardOf(pod: Pod, isOffline: (node: string) => boolean, nowMs: number): readonly string[] {
  return podObstacle(pod, isOffline, nowMs)?.kind === "offline" ? [pod.spec.nodeName ?? ""] : [];
}

function describeOfflineBoards([first, second, ...more]: readonly string[]): string {
  if (second === undefined) return `${first} is offline`;
  return more.length === 0 ? `${first} and ${second} are offline` : `${more.length + 2} boards are offline`;
}

/** The verdict for a workload whose pods should keep running. */
function serviceVerdict(workload: JudgedWorkload, running: number, trouble: string | undefined): Verdict {
  const { rollout, isStopped, closedPorts = [] } = workload;
  const desired = rollout.boards?.length ?? rollout.desired;
  if (isStopped === true) return { state: "Stopped" };
  if (desired === 0)
    return { state: "Stopped", reason: rollout.boards === undefined ? "scaled to 0" : "no board matches" };
  const isRestoring = workload.pods.some((pod) => !isPodReady(pod) && workload.findDataState?.(pod) === "restoring");
  if (isRestoring && trouble === undefined) return { state: "Updating", reason: restoringWords };
  const reason = trouble ?? (rollout.complete ? undefined : rollout.reason);
  const serving = running - closedPorts.filter(({ isServing }) => !isServing).length;
  if (reason !== undefined) return { state: serving === 0 ? "Down" : "Degraded", reason };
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
