/** Stops the pods that use a claim while its data is transferred. */

import { isNodeReady, nodeResource } from "../../../api/kinds/node.ts";
import type { PersistentVolumeClaim } from "../../../api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import { isPodFinished } from "../../../api/kinds/pod-state.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { copyingAnnotation } from "../../../api/volume-names.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { parsePlainList } from "../../../cli/objects/plain-object.ts";
import { annotate, askEveryMs, read, retryUntilVoterAnswers } from "../../../cli/objects/typed-requests.ts";
import { poll } from "../../../cli/poll.ts";
import { isNotFound } from "../../../client/refusal.ts";
import { objectPath } from "../../../client/resource-path.ts";
import { messageOf, UsageError } from "../../../lib/errors.ts";
import { type HoldReason, requireMovable, type VolumeFlags } from "../contract/claim-operations.ts";
import { retryUntilReady } from "./volume-requests.ts";

export const forceText = "also stop pods that no controller starts again, and pods of boards that will not come back";

/** Stops the claim's pods while `action` runs. Controllers restart them afterwards, even after a failure. */
export function withPodsStopped<T>(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  reason: HoldReason,
  flags: VolumeFlags,
  action: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withPodsOfClaimsStopped(session, [claim], reason, flags, action);
}

/** Like `withPodsStopped`, for several claims of one namespace. Each pod is stopped once. */
export async function withPodsOfClaimsStopped<T>(
  session: ObjectSession,
  claims: readonly PersistentVolumeClaim[],
  reason: HoldReason,
  flags: VolumeFlags,
  action: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return session.io.interruptible(async (signal) => {
    const pods = await listPodsUsingClaims(session, ...claims);
    for (const pod of pods) requireMovable(pod, reason, flags);
    const away = await Promise.all(pods.map((pod) => isOnOfflineBoard(session, pod, flags)));
    const held: PersistentVolumeClaim[] = [];
    try {
      for (const claim of claims) {
        await annotate(session, claim, { ...reason.annotations, [copyingAnnotation]: reason.why });
        held.push(claim);
      }
      await Promise.all(pods.map((pod, index) => stopPod(session, pod, away[index] === true, signal)));
      return await retryUntilReady(session, signal, () => action(signal));
    } finally {
      if (reason.outlasts !== true) for (const claim of held) await releaseClaim(session, claim);
    }
  });
}

/** Lets pods use the claim again. */
export async function releaseClaim(session: ObjectSession, claim: PersistentVolumeClaim): Promise<void> {
  const { name, namespace } = claim.metadata;
  await retryUntilVoterAnswers(session, () => annotate(session, claim, { [copyingAnnotation]: null })).catch(
    (thrown: unknown) => {
      if (isNotFound(thrown)) return;
      const command = `bramble annotate pvc ${name} -n ${namespace} ${copyingAnnotation}-`;
      session.io.err(`Warning: pods still wait for ${name} (${messageOf(thrown)}): release it with \`${command}\`\n`);
    },
  );
}

/** The pods that use any of the claims, which are of one namespace. */
export async function listPodsUsingClaims(
  session: ObjectSession,
  ...claims: readonly PersistentVolumeClaim[]
): Promise<readonly Pod[]> {
  const path = `/api/v1/namespaces/${claims[0]?.metadata.namespace}/pods`;
  const { items } = parsePlainList(await session.request({ method: "GET", path }));
  return items
    .map((item) => podResource.schema.parse(item))
    .filter((pod) => !isPodFinished(pod))
    .filter((pod) => claimsOfPod(pod).some(({ name }) => claims.some(({ metadata }) => metadata.name === name)));
}

/** Whether the pod's board is offline. If so, throws `UsageError` unless `--force` is given. */
async function isOnOfflineBoard(
  session: ObjectSession,
  { metadata: { name }, spec }: Pod,
  { force }: VolumeFlags,
): Promise<boolean> {
  const board = spec.nodeName === undefined ? undefined : await read(session, nodeResource, spec.nodeName);
  const isAway = board !== undefined && !isNodeReady(board);
  if (isAway && !force) {
    const where = `pod ${name} is on board ${spec.nodeName}, which is not connected`;
    throw new UsageError(`${where}: start the board, or use --force if it will not come back`);
  }
  return isAway;
}

async function stopPod(session: ObjectSession, { metadata }: Pod, isAway: boolean, signal: AbortSignal): Promise<void> {
  const { name, namespace, uid } = metadata;
  const path = objectPath(podResource, { name, ...(namespace && { namespace }) });
  const body = { preconditions: { uid }, ...(isAway && { gracePeriodSeconds: 0 }) };
  const reply = await session.reply({ method: "DELETE", path, body });
  if (reply.status >= 400 && reply.status !== 404) throw new UsageError(`pod ${name} cannot be stopped`);
  await poll(session.io, { everyMs: askEveryMs, signal }, async () => {
    const now = await session.reply({ method: "GET", path });
    return now.status === 404 || podResource.schema.safeParse(now.body).data?.metadata.uid !== uid;
  });
  session.io.err(`pod/${name} stopped\n`);
}
