/** Deletes a pod on behalf of the system, and records the reason in a pod condition. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { withPodCondition } from "#api/kinds/pod-conditions.ts";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import type { DeleteOptions } from "#api/meta/delete-options.ts";
import { formatTime } from "#api/meta/time.ts";
import type { ControllerContext } from "./controller-context.ts";
import { isConflict, isNotFound } from "./refusal.ts";

/** How often to try the status update, which can conflict with the board's. After that the pod is deleted anyway. */
const attemptsMax = 3;

/**
 * Records `why` in the pod's status, so that a Job does not count a failure, then deletes the pod. Returns false if the
 * pod is already gone.
 */
export async function endPod(
  { client, clock }: Pick<ControllerContext, "client" | "clock">,
  pod: Pod,
  why: PodCondition,
  options: Pick<DeleteOptions, "gracePeriodSeconds">,
  signal: AbortSignal,
): Promise<boolean> {
  let current: Pod | undefined = pod;
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    if (current === undefined || current.metadata.uid !== pod.metadata.uid) return false;
    const conditions = withPodCondition(current, why, formatTime(clock.now()));
    try {
      await client.updateStatus(podResource, { ...current, status: { ...current.status, conditions } }, signal);
      break;
    } catch (error) {
      if (isNotFound(error)) return false;
      if (!isConflict(error)) throw error;
    }
    current = await client.find(podResource, pod.metadata, signal);
  }
  return client.remove(podResource, pod, options, signal);
}
