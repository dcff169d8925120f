/** Decides when an ended container is started again, with the restart policies and the back-off of Kubernetes. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import { doublingMs } from "#lib/backoff.ts";
import { kernelDate, kernelMs, msBetween } from "#lib/dates.ts";
import type { ContainerRole, PodContainer } from "./observed-pod.ts";

const delays = { delayMsMin: 10_000, delayMsMax: 300_000 };
/** After this run time a container counts as healthy, and its back-off starts again. */
const wellAfterMs = 600_000;

export type RestartPolicy = Pod["spec"]["restartPolicy"];

/** Returns a container's restart policy. Init containers retry until they succeed, unless the pod's policy is `Never`. */
export function restartPolicyOf(pod: Pod, container: Container, role: ContainerRole): RestartPolicy {
  if (role === "app") return pod.spec.restartPolicy;
  if (role === "ephemeral") return "Never";
  if (isSidecar(container)) return "Always";
  return pod.spec.restartPolicy === "Never" ? "Never" : "OnFailure";
}

export function shouldRestart(policy: RestartPolicy, ended: PodContainer): boolean {
  return policy === "Always" || (policy === "OnFailure" && ended.exitCode !== 0);
}

/** The delay before a container is restarted after `ended`: none, then 10 s, doubling up to 5 min. */
export function restartDelayMs(ended: PodContainer): number {
  const level = currentBackoffLevel(ended);
  return level === 0 ? 0 : doublingMs(delays, level - 1);
}

/** When the container ended, by the clock that shows `nowMs`. Without a measured age, that must be the kernel's clock. */
export function endTimeMs({ finishedAtMs = kernelDate(0), finishedAgoMs }: PodContainer, nowMs: number): number {
  return finishedAgoMs === undefined ? kernelMs(finishedAtMs) : nowMs - finishedAgoMs;
}

/** Returns the wall time from which the container may be restarted: now, if its end seems to lie in the future. */
export function restartAtMs(ended: PodContainer, nowMs: number): number {
  const finishedAtMs = endTimeMs(ended, nowMs);
  // A board without a clock battery may have jumped back in time, so the time since the exit is unknown.
  return finishedAtMs > nowMs ? nowMs : finishedAtMs + restartDelayMs(ended);
}

/** The back-off level for the label of the container that follows `ended`. */
export function nextBackoffLevel(ended: PodContainer): number {
  return currentBackoffLevel(ended) + 1;
}

function currentBackoffLevel(ended: PodContainer): number {
  return runTimeMs(ended) >= wellAfterMs ? 0 : ended.backoffLevel;
}

export function runTimeMs({ startedAtMs, finishedAtMs, startedAgoMs, finishedAgoMs }: PodContainer): number {
  if (startedAgoMs !== undefined && finishedAgoMs !== undefined) return startedAgoMs - finishedAgoMs;
  return startedAtMs === undefined || finishedAtMs === undefined ? 0 : msBetween(startedAtMs, finishedAtMs);
}
