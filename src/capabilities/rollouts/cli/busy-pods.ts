/** Shows the pods whose containers say "not now", and overrides them with `--even-if-busy`. */
import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import { type BoardChoice, chooseBoards, compareBoardNames, hasBoardChoice } from "../../../cli/board-choice.ts";
import { formatObjectName, type ObjectSession } from "../../../cli/objects/object-session.ts";
import type { PlainObject } from "../../../cli/objects/plain-object.ts";
import { parseTarget, type Target } from "../../../cli/objects/targets.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { isNotFound } from "../../../client/refusal.ts";
import { formatBoardNames } from "../../../lib/board-names.ts";
import { UsageError } from "../../../lib/errors.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import { evenIfBusyAnnotation, hasStopQuestion } from "../contract/busy/annotations.ts";
import { explainBusyPod, stopRequest } from "../contract/busy/stop-request.ts";
import { readSelectedPods } from "../contract/history/read-history.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import { readBoardPins } from "../contract/pins/board-pins.ts";
import { listRevisions, type PodProgress, readRevisedWorkload } from "./rollout-objects.ts";

/** The printed command names at most so many boards. */
const namedBoardsMax = 5;

/** Returns a line for each busy pod that the boards' steps do not show, and the command that overrides them. */
export function formatBusyPods(
  { kind, name }: Target,
  { metadata }: PlainObject,
  { steps, busy }: PodProgress,
): readonly string[] {
  if (busy.length === 0) return [];
  const lines = busy
    .filter(({ spec }) => !steps.some(({ node, step }) => node === spec.nodeName && step !== "done"))
    .map((pod) => `Pod ${pod.metadata.name} on ${pod.spec.nodeName} is busy: ${toOneLine(explainBusyPod(pod) ?? "")}`);
  const boards = listBoards(busy);
  const choice = boards.length > namedBoardsMax ? "--all-boards" : `--board ${boards.join(",")}`;
  const command = `bramble rollout resume -n ${metadata.namespace} ${kind.singular}/${name} --even-if-busy ${choice}`;
  return [...lines, `To stop waiting for busy containers, in this update only: ${command}`];
}

/** Marks the pods that the current update has yet to stop. The mark ends with them, or with the next change. */
export async function overrideBusyPods(
  session: ObjectSession,
  words: readonly string[],
  choice: BoardChoice,
): Promise<void> {
  const client = new ApiClient(session.api);
  const isNarrowed = hasBoardChoice(choice) && !choice.allBoards;
  const chosen = isNarrowed ? (await chooseBoards(client, choice)).map(({ name }) => name) : undefined;
  const target = parseTarget(session.kinds, words);
  const workload = await readRevisedWorkload(session, target);
  const pods = (await listPodsToStop(session, target, workload)).filter(
    ({ spec }) => chosen?.includes(spec.nodeName ?? "") ?? true,
  );
  if (pods.length === 0)
    throw new UsageError(
      `no update waits for a container${isNarrowed ? " on these boards" : ""}: see \`bramble rollout status\``,
    );
  const annotations = { [evenIfBusyAnnotation]: `${workload.metadata.generation}` };
  for (const { metadata } of pods)
    await client
      .mergePatch(podResource, metadata, { metadata: { uid: metadata.uid, annotations } })
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
  const shown = formatObjectName(target.kind, target.name);
  session.io.out(
    `${shown}: this update no longer waits for busy containers on ${formatBoardNames(listBoards(pods))}\n`,
  );
}

async function listPodsToStop(session: ObjectSession, target: Target, workload: PlainObject): Promise<readonly Pod[]> {
  const pods = await readSelectedPods(session.request, workload);
  if (pods === undefined) throw new UsageError("--even-if-busy needs the right to list and patch the workload's pods");
  const current = (await listRevisions(session, target)).at(-1);
  const pins = readBoardPins(workload);
  const isOutdated = (pod: Pod) =>
    current !== undefined && !isPodOfRevision(pod, current) && !pins.has(pod.spec.nodeName ?? "");
  return pods.filter((pod) => hasStopQuestion(pod) && (stopRequest.read(pod).state !== "absent" || isOutdated(pod)));
}

function listBoards(pods: readonly Pod[]): readonly string[] {
  return [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))].sort(compareBoardNames);
}
