/** Finds, checks and deletes the pods that use a claim, for moves and operations. */

import { ApiError } from "#api/api-error.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { objectPath } from "#api/resource-path.ts";
import { ignoreNotFound, list, type RequestSession, read } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { OptionNeededError, requireMovable, type VolumeFlags } from "./claim-operations.ts";

export const forceText = "also stop pods that no controller starts again, and pods of boards that will not come back";

/** Throws `UsageError` if a pod cannot be stopped, or would not start again on `board`. */
export async function checkPods(
  session: RequestSession,
  pods: readonly Pod[],
  flags: VolumeFlags,
  board?: string,
): Promise<void> {
  for (const pod of pods) {
    await requireMovable(session, pod, board, flags);
    await requireOnlineBoard(session, pod, flags);
  }
}

/** The pods that use any of the claims, which are of one namespace. */
export async function listPodsUsingClaims(
  session: RequestSession,
  ...claims: readonly PersistentVolumeClaim[]
): Promise<readonly Pod[]> {
  return (await list(session, podResource, {}, claims[0]?.metadata.namespace))
    .filter((pod) => !isPodFinished(pod))
    .filter((pod) => claimsOfPod(pod).some(({ name }) => claims.some(({ metadata }) => metadata.name === name)));
}

async function requireOnlineBoard(
  session: RequestSession,
  { metadata: { name }, spec }: Pod,
  { force }: VolumeFlags,
): Promise<void> {
  if (force || spec.nodeName === undefined || isNodeReady(await read(session, nodeResource, spec.nodeName))) return;
  const where = `pod ${name} is on board ${spec.nodeName}, which is not connected`;
  throw new OptionNeededError("force", where, "start the board, or use --force if it will not come back");
}

/** Deletes the pod unless it is gone. A pod of an offline board gets no time to stop, because it could never confirm. */
export async function deletePod(session: RequestSession, { metadata }: Pod, isAway: boolean): Promise<void> {
  const { name, namespace, uid } = metadata;
  const path = objectPath(podResource, { name, ...(namespace && { namespace }) });
  const body = { preconditions: { uid }, ...(isAway && { gracePeriodSeconds: 0 }) };
  await session
    .request({ method: "DELETE", path, body })
    .catch(ignoreNotFound)
    .catch((thrown: unknown) => {
      if (!(thrown instanceof ApiError) || thrown.code >= 500) throw thrown;
      // After a conflict, another pod has the name.
      if (thrown.reason !== "Conflict") throw new UsageError(`pod ${name} cannot be stopped: ${thrown.message}`);
    });
}
