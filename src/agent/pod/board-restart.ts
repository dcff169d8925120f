/** Distinguishes containers that a board restart ended from containers that exited by themselves. */
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsCondition, disruptionCondition } from "#api/kinds/pod-disruption.ts";
import type { PodCondition, PodPhase } from "#api/kinds/pod-status.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "./observed-pod.ts";

/** The exit codes of containers after a power loss, SIGKILL or SIGTERM. */
const exitCodes: ReadonlySet<number> = new Set([255, 137, 143]);

/** Whether a restart of the board ended the container. `bootId` is the current boot id. */
export function endedWithBoard(container: PodContainer, bootId: string): boolean {
  return isFromEarlierBoot(container, bootId) && exitCodes.has(container.exitCode) && !container.outOfMemory;
}

function isFromEarlierBoot(container: PodContainer, bootId: string): boolean {
  return container.bootId !== "" && container.bootId !== bootId && container.state === "exited";
}

/**
 * Counts the restarts that the board caused, including the one after `ended`. A server may exit with 0 when its board
 * shuts down, and the init containers of its pod run again. A user's stop or restart counts too, because it is no crash.
 */
export function boardRestartsAfter({ spec }: Pod, ended: PodContainer | undefined, bootId: string): number {
  if (ended === undefined) return 0;
  const hasEndedWell = spec.restartPolicy === "Always" && ended.exitCode === 0 && isFromEarlierBoot(ended, bootId);
  return ended.boardRestarts + (hasEndedWell || ended.wasStopped === true || endedWithBoard(ended, bootId) ? 1 : 0);
}

/** Returns conditions that mark failures and restarts caused by the board. Jobs and rollouts use them to count failures. */
export function boardRestartConditions(
  pod: Pod,
  observed: ObservedPod,
  phase: PodPhase,
  bootId: string,
): PodCondition[] {
  const { spec } = pod;
  if (spec.restartPolicy === "Always") {
    // Uses the highest count, not the sum, because a rollout counts crashes per container.
    const counts = observed.containers.map((container) => boardRestartsAfter(pod, container, bootId));
    return [boardRestartsCondition(Math.max(0, ...counts))].filter((condition) => condition !== undefined);
  }
  const containers = spec.containers.flatMap(({ name }) => findLatestContainer(observed, "app", name) ?? []);
  if (spec.restartPolicy === "Never" && phase === "Failed") {
    const failed = containers.filter(({ exitCode }) => exitCode !== 0);
    const isDisrupted = failed.length > 0 && failed.every((container) => endedWithBoard(container, bootId));
    const message = "The board or its container engine was restarted while the pod ran";
    return isDisrupted ? [disruptionCondition("BoardRestarted", message)] : [];
  }
  if (spec.restartPolicy !== "OnFailure") return [];
  const count = containers.reduce((sum, { boardRestarts }) => sum + boardRestarts, 0);
  return [boardRestartsCondition(count)].filter((condition) => condition !== undefined);
}
