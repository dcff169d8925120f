/** The checks before a command ends a project's pods, and the wait afterwards. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { EndingPods, findUnheardBoards } from "#api/requests/ending-pods.ts";
import { describeUnheardBoards } from "#api/rules/unheard-boards.ts";
import { askEveryMs } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { imageVolumesKeptCondition, startedWithoutClaims } from "../../contract/image-volumes.ts";
import type { DataWorkload } from "../../contract/workload-data.ts";
import { listPods } from "./find-project.ts";

export interface EndFlags {
  /** The seconds that containers have to stop. */
  readonly timeout?: number;
  readonly force?: boolean;
  /** The option that sets `force`, if it is not `--force`. */
  readonly forceOption?: string;
}

/** How long to wait beyond a pod's grace period. */
const marginSeconds = 60;

/** Lists the pods that will end. Throws `UsageError` if one of them has the only copy of an image's `VOLUME`. */
export async function listPodsToEnd(session: ObjectSession, workloads: readonly DataWorkload[], flags: EndFlags) {
  const { force, forceOption = "--force" } = flags;
  const pods = await listPods(session, workloads);
  for (const { metadata, status } of pods.filter(isPodActive)) {
    const unkept = findCondition(status.conditions, imageVolumesKeptCondition);
    if (unkept?.reason === startedWithoutClaims && !force)
      throw new UsageError(
        `the pod ${metadata.name} would end, but ${unkept.message}. To discard that data, use ${forceOption}`,
      );
    if (unkept !== undefined) session.io.err(`Warning: ${metadata.name}: ${unkept.message}\n`);
  }
  return pods.filter((pod) => !isPodFinished(pod));
}

/**
 * Waits until the pods have ended, except on boards that are away. Throws `UsageError` if that takes much longer than
 * their grace periods. `dropStaying` takes out the pods that will not end for now.
 */
export async function waitUntilEnded(
  session: ObjectSession,
  workloads: readonly DataWorkload[],
  pods: readonly Pod[],
  { timeout }: EndFlags,
  dropStaying = async (running: readonly Pod[]) => running,
): Promise<void> {
  const client = new ApiClient(session.api);
  // Zero would delete the pod without waiting for its board, and its successor could then run beside it.
  const gracePeriodSeconds = timeout === undefined ? undefined : Math.max(1, timeout);
  const away = await findUnheardBoards(session, pods);
  if (away.length > 0) session.io.err(`Warning: ${describeUnheardBoards(away)}\n`);
  const ending = new EndingPods(session, pods, away);
  let left = await ending.listAwaited(pods);
  while (left.length > 0) {
    const before = left;
    const graceSeconds = Math.max(...before.map(({ spec }) => spec.terminationGracePeriodSeconds ?? 0));
    const timeoutError = () =>
      new UsageError(
        `the pod ${before[0]?.metadata.name} has not ended yet, and the fleet goes on with that: see \`bramble status\` for a board that is offline, or a rollout that waits`,
      );
    const polling = { everyMs: askEveryMs, timeoutMs: (graceSeconds + marginSeconds) * 1_000, timeoutError };
    left = await poll(session.io, polling, async () => {
      const listed = (await listPods(session, workloads)).filter((pod) =>
        before.some(({ metadata }) => metadata.uid === pod.metadata.uid),
      );
      const running = await ending.listAwaited(await dropStaying(listed));
      if (gracePeriodSeconds !== undefined)
        for (const pod of running.filter(isTerminating)) await client.remove(podResource, pod, { gracePeriodSeconds });
      return running.length < before.length && running;
    });
  }
  await ending.finish();
}

/**
 * Waits until the workloads' containers have stopped within their pods, except on boards that are away. With `before`, only
 * the runs of those pods count. Throws `UsageError` if none stops for much longer than its grace period. `dropStaying`
 * takes out the pods that will not stop for now.
 */
export async function waitUntilStopped(
  session: ObjectSession,
  workloads: readonly DataWorkload[],
  { timeout }: EndFlags,
  before?: readonly Pod[],
  dropStaying = (running: readonly Pod[]) => running,
): Promise<void> {
  const pods = before ?? (await listPods(session, workloads));
  const away = await findUnheardBoards(session, pods);
  if (away.length > 0) session.io.err(`Warning: ${describeUnheardBoards(away)}\n`);
  const awaited = before && new Set(before.flatMap(listRuns));
  const isLeft = (pod: Pod) =>
    isPodActive(pod) &&
    !away.includes(pod.spec.nodeName ?? "") &&
    listRuns(pod).some((run) => awaited?.has(run) ?? true);
  let left: readonly Pod[] = pods.filter(isLeft);
  if (left.length === 0) return;
  const graceSeconds = timeout ?? Math.max(...left.map(({ spec }) => spec.terminationGracePeriodSeconds ?? 0));
  const timeoutError = () =>
    new UsageError(
      `${left[0]?.metadata.name} has not stopped on ${left[0]?.spec.nodeName} yet, and the order stands: see \`bramble boards list\` for a board that is offline or not yet upgraded, and \`bramble compose ps\` for a restarted container that is not ready`,
    );
  const polling = { everyMs: askEveryMs, timeoutMs: (graceSeconds + marginSeconds) * 1_000, timeoutError };
  while (left.length > 0) {
    const count = left.length;
    await poll(session.io, polling, async () => {
      left = dropStaying((await listPods(session, workloads)).filter(isLeft));
      return left.length < count;
    });
  }
}

/** Identifies the present run of each running container. */
function listRuns({ metadata, status }: Pod): readonly string[] {
  return (status.containerStatuses ?? []).flatMap(({ name, state, restartCount }) =>
    state.running === undefined ? [] : `${metadata.uid} ${name} ${restartCount}`,
  );
}
