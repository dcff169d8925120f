/** Tells a container that keeps crashing from one that has merely restarted. Pure. */
import { boardRestarted, stoppedByOrder } from "../kinds/pod-disruption.ts";
import type { ContainerStatus } from "../kinds/pod-status.ts";
import { parseTime } from "../meta/time.ts";

export interface RestartFailure {
  readonly reason: "OOMKilled" | "CrashLoopBackOff";
  /** When the failure ends if the container keeps running, in milliseconds since 1970. */
  readonly untilMs?: number;
}

/** The restarts from which a container counts as crashing. One failure is normal while its dependencies start. */
export const restartsMin = 2;
/** A restarted container counts as recovered after running for this long. */
const steadyMs = 45_000;

/** `boardRestarts` are the restarts that power cuts and reboots have caused. They are not crashes. */
export function restartFailure(
  container: ContainerStatus,
  boardRestarts: number,
  nowMs: number,
): RestartFailure | undefined {
  const cause = lastTermination(container)?.reason;
  if (cause === boardRestarted || cause === stoppedByOrder) return undefined;
  const { waiting, running } = container.state;
  const reason = wasOomKilled(container) ? "OOMKilled" : "CrashLoopBackOff";
  if (waiting?.reason === "CrashLoopBackOff") return { reason };
  if (reason !== "OOMKilled" && !endedEarly(container, boardRestarts)) return undefined;
  if (running === undefined) return { reason };
  const untilMs = findSteadyMs(container, nowMs);
  return untilMs === undefined ? undefined : { reason, untilMs };
}

/** When the container's present run counts as steady. Undefined if it does already, or does not run. */
export function findSteadyMs({ state: { running } }: ContainerStatus, nowMs: number): number | undefined {
  const startedMs = parseTimeOrZero(running?.startedAt);
  // Use the absolute difference, because the board's clock may be ahead or behind.
  return running !== undefined && Math.abs(nowMs - startedMs) < steadyMs ? startedMs + steadyMs : undefined;
}

function lastTermination({ state, lastState }: ContainerStatus) {
  return state.terminated ?? lastState.terminated;
}

export function wasOomKilled(container: ContainerStatus): boolean {
  return lastTermination(container)?.reason === "OOMKilled";
}

function endedEarly(container: ContainerStatus, boardRestarts: number): boolean {
  const end = lastTermination(container);
  const { terminated } = container.state;
  // After its back-off a container shows as terminated, and `restartCount` does not yet include that end.
  const ends = container.restartCount + (terminated === undefined ? 0 : 1) - boardRestarts;
  // An init container that finally succeeded has not failed.
  if (end === undefined || ends < restartsMin || terminated?.exitCode === 0) return false;
  return parseTimeOrZero(end.finishedAt) - parseTimeOrZero(end.startedAt) < steadyMs;
}

function parseTimeOrZero(time: string | undefined): number {
  return parseTime(time ?? "") ?? 0;
}
