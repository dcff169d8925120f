/** Shows the pods whose containers say "not now", and overrides them with `--even-if-busy`. */

import { type Pod, podResource } from "#api/kinds/pod.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { type BoardChoice, chooseBoards, compareBoardNames, hasBoardChoice } from "#cli/board-choice.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { toOneLine } from "#lib/one-line.ts";
import { readSelectedPods, readStoredRevisions } from "../contract/history/read-history.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import { explainBusyPod, stopRequest } from "../contract/not-now.ts";
import { evenIfBusyAnnotation, hasStopQuestion } from "../contract/not-now-names.ts";
import { isProjectTarget, type NamedRollout } from "./named-rollouts.ts";
import { type PodProgress, readRevisedWorkload } from "./rollout-objects.ts";

/** The printed command names at most so many boards. */
const namedBoardsMax = 5;
const writesMax = 8;

/** Returns a line for each busy pod that the boards' steps do not show, and the command that overrides them. */
export function formatBusyPods(
  target: NamedRollout["target"],
  { metadata }: PlainObject,
  { steps, busy }: PodProgress,
): readonly string[] {
  if (busy.length === 0) return [];
  const lines = busy
    .filter(({ spec }) => !steps.some(({ node, step }) => node === spec.nodeName && step !== "done"))
    .map((pod) => `Pod ${pod.metadata.name} on ${pod.spec.nodeName} is busy: ${toOneLine(explainBusyPod(pod) ?? "")}`);
  const boards = listBoards(busy);
  const choice = boards.length > namedBoardsMax ? "--all-boards" : `--board ${boards.join(",")}`;
  const { kind, name } = target;
  const word = isProjectTarget(target) ? `app/${projectNameFromKey(name)}` : `${kind.singular}/${name}`;
  const command = `bramble rollout resume -n ${metadata.namespace} ${word} --even-if-busy ${choice}`;
  return [...lines, `To stop waiting for busy containers, in this update only: ${command}`];
}

/** Marks the pods that the current update has yet to stop. The mark ends with them, or with the next change. */
export async function overrideBusyPods(workloads: readonly NamedRollout[], choice: BoardChoice): Promise<void> {
  const isNarrowed = hasBoardChoice(choice) && !choice.allBoards;
  let marked = 0;
  for (const workload of workloads) marked += await overrideWorkload(workload, isNarrowed ? choice : undefined);
  if (marked === 0)
    throw new UsageError(
      `no update waits for a container${isNarrowed ? " on these boards" : ""}: see \`bramble rollout status\``,
    );
}

/** Returns the number of pods that it has marked. */
async function overrideWorkload(
  { session, target, shown }: NamedRollout,
  choice: BoardChoice | undefined,
): Promise<number> {
  const chosen = choice && (await chooseBoards(new ApiClient(session.api), choice));
  const workload = await readRevisedWorkload(session, target);
  const all = await readSelectedPods(session.request, workload);
  if (all === undefined) throw new UsageError("--even-if-busy needs the right to list and patch the workload's pods");
  const current = (await readStoredRevisions(session.request, workload)).revisions.at(-1);
  const pods = all
    .filter((pod) => stopRequest.read(pod).state !== "absent" || isAskedFor(current, pod, workload))
    .filter(({ spec }) => chosen?.some(({ name }) => name === spec.nodeName) ?? true);
  if (pods.length === 0) return 0;
  await markPods(session, workload, pods);
  const boards = formatBoardNames(listBoards(pods));
  session.io.out(`${shown}: this update no longer waits for busy containers on ${boards}\n`);
  return pods.length;
}

/** The leader takes only a return to an earlier revision for an undo, but `rollout undo` may also choose a later one. */
export async function overrideForUndo(
  session: ObjectSession,
  workload: PlainObject,
  restored: WorkloadRevision,
): Promise<void> {
  const all = (await readSelectedPods(session.request, workload)) ?? [];
  const pods = all.filter((pod) => isAskedFor(restored, pod, workload));
  await markPods(session, workload, pods).catch(ignoreStatus(httpStatus.forbidden));
}

/** Whether the pod would be asked to stop for this revision. */
function isAskedFor(revision: WorkloadRevision | undefined, pod: Pod, workload: PlainObject): boolean {
  const isPinned = readBoardPins(workload).has(pod.spec.nodeName ?? "");
  return hasStopQuestion(pod) && !isPinned && revision !== undefined && !isPodOfRevision(pod, revision);
}

async function markPods({ api }: ObjectSession, workload: PlainObject, pods: readonly Pod[]): Promise<void> {
  const client = new ApiClient(api);
  const annotations = { [evenIfBusyAnnotation]: `${workload.metadata.generation}` };
  await inParallel(pods, writesMax, async ({ metadata }) => {
    const patch = { metadata: { uid: metadata.uid, annotations } };
    await client.mergePatch(podResource, metadata, patch).catch(ignoreStatus(httpStatus.notFound));
  });
}

function listBoards(pods: readonly Pod[]): readonly string[] {
  return [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))].sort(compareBoardNames);
}
