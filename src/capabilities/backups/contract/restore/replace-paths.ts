/** Asks the leader to restore paths of a board from a backup, and waits for the result. */

import { ApiError } from "#api/api-error.ts";
import { isMirrorPod } from "#api/kinds/mirror-pod.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import {
  askEveryMs,
  list,
  patch,
  type RequestSession,
  read,
  requireReady,
  retryUntilVoterAnswers,
} from "#api/typed-requests.ts";
import { requireMovable, type VolumeFlags } from "#capabilities/volumes/contract/claim-operations.ts";
import { type BoardPath, findPodsMountingPath } from "#capabilities/volumes/contract/host-paths.ts";
import { UnknownOutcomeError } from "#capabilities/volumes/contract/run-operation.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { isWithin } from "#lib/is-within.ts";
import { poll } from "#lib/poll.ts";
import { backupScheduleResource } from "../backup-schedule.ts";
import {
  type PathRestoreRequest,
  pathRestoreOrder,
  pathRestoreReport,
  restorePathsAnnotation,
} from "../path-restore.ts";
import type { RestoreRequest } from "../restoring.ts";

export interface PathReplacement {
  /** The pods that are started again when the paths are back. */
  readonly pods: readonly Pod[];
  /** Resolves when the paths are restored. Only after an `UnknownOutcomeError` may a path have changed. */
  run(signal: AbortSignal): Promise<void>;
}

/** Checks that paths of one board can be restored, and changes nothing. Throws `UsageError`. */
export async function preparePathRestore(
  session: RequestSession,
  [first, ...others]: readonly [BoardPath, ...BoardPath[]],
  { schedule, backup }: RestoreRequest,
  flags: VolumeFlags & { readonly to?: string },
): Promise<PathReplacement> {
  const { board } = first;
  const to = flags.to ?? board;
  const all = [first, ...others].map(({ path }) => path);
  // Skip nested paths, because restoring a directory includes everything below it.
  const paths = all.filter((path) => !all.some((outer) => outer !== path && isWithin(path, outer)));
  await requireReady(session, to);
  if (pathRestoreOrder.read(await read(session, backupScheduleResource, schedule)).value !== undefined)
    throw new UsageError(
      `other paths are being restored: wait for that restore, or cancel it with \`bramble annotate backupschedule ${schedule} ${restorePathsAnnotation}-\``,
    );
  const pods = await list(session, podResource, { fieldSelector: `spec.nodeName=${to}` });
  const volumes = await list(session, persistentVolumeResource);
  const mounting = findPodsMountingPath(to, (path) => paths.some((each) => isWithin(path, each)), pods, volumes);
  for (const pod of mounting) {
    if (isMirrorPod(pod))
      throw new UsageError(`the static pod ${pod.metadata.name} uses the path: move its manifest away first`);
    await requireMovable(session, pod, undefined, flags);
  }
  // Decided now, because the pods of a group are stopped before its paths are restored.
  const createsParents = mounting.length > 0;
  const request = { id: new Date(session.io.nowMs()).toISOString(), backup, board, to, paths, createsParents };
  return { pods: mounting, run: (signal) => replacePaths(session, schedule, request, signal) };
}

async function replacePaths(
  session: RequestSession,
  name: string,
  request: PathRestoreRequest,
  signal: AbortSignal,
): Promise<void> {
  const setRestoreRequest = (text: string | null) =>
    patch(session, backupScheduleResource, { name }, { metadata: { annotations: { [restorePathsAnnotation]: text } } });
  const what = request.paths.join(", ");
  // A request without an answer may have arrived. The schedule shows whether it has.
  const sendError = await setRestoreRequest(pathRestoreOrder.text(request)).catch((thrown: unknown) => thrown);
  if (sendError instanceof ApiError && sendError.code < 500) throw sendError;
  const readSchedule = () =>
    retryUntilVoterAnswers(session, () => read(session, backupScheduleResource, name)).catch((cause: unknown) => {
      throw new UnknownOutcomeError(`it is unknown whether ${what} is restored: ${messageOf(cause)}`, { cause });
    });
  const outcome = await poll(session.io, { everyMs: askEveryMs }, async () => {
    const schedule = await readSchedule();
    const last = pathRestoreReport.read(schedule).value;
    if (last?.id === request.id) return last;
    if (pathRestoreOrder.read(schedule).value?.id !== request.id)
      throw sendError ?? new UsageError(`the restore of ${what} was cancelled: run this again`);
    if (signal.aborted) await setRestoreRequest(null);
    signal.throwIfAborted();
    return undefined;
  });
  if (outcome.failure !== undefined) throw new UsageError(`${what} is not restored: ${outcome.message}`);
  session.io.out(`The path is restored: ${outcome.message}.\n`);
}
