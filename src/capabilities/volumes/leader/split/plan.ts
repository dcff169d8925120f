/** Finds claims whose pods have written to directories on several boards, and words the remedy. Pure. */
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { matchesNodeSelector } from "#api/rules/scheduling/node-selector.ts";
import { isUnplacedHostPath, listUsedBoards, usesEachBoard } from "#api/rules/volumes/host-path-boards.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";

export interface SplitFacts {
  readonly volume: PersistentVolume;
  readonly claim: PersistentVolumeClaim;
  /** The pods that use the claim. */
  readonly pods: readonly Pod[];
  readonly nodes: readonly Node[];
}

/** The message of the claim's condition, with both places; undefined if the claim has one directory. */
export function describeSplit(facts: SplitFacts): string | undefined {
  const { volume, claim } = facts;
  // A move or a restore has directories on two boards for a while.
  if (claim.metadata.annotations?.[holdAnnotation] !== undefined) return undefined;
  const board = volume.metadata.labels?.[boardLabel];
  if (board !== undefined) return describeSecondDirectory(facts, board);
  return isUnplacedHostPath(volume) ? describeUnplacedPath(facts) : describeMisplacedPod(facts);
}

function describeSecondDirectory({ volume, claim, pods, nodes }: SplitFacts, board: string): string | undefined {
  const { name } = volume.metadata;
  const own = nodes.find(({ metadata }) => metadata.name === board);
  // Without its own directory, the claim has the condition `DataMissing`, which names the other one.
  if (own === undefined || volumeReportOf(own)?.missing.some((entry) => entry.volume === name)) return undefined;
  // A standby runs the pod on another board before the volume follows.
  const hasStandby = getCopyPlan(volume)?.standby !== undefined;
  const pod = hasStandby ? undefined : listRunning(pods).find(({ spec }) => spec.nodeName !== board);
  if (pod !== undefined)
    return `Its volume is on ${board}, but the pod ${pod.metadata.name} writes to a second directory on ${pod.spec.nodeName}. ${formatDeletion(pod)} ends that; the second directory stays, and can then get a claim of its own`;
  for (const node of nodes.filter((each) => each !== own)) {
    const stray = volumeReportOf(node)?.strays.find((each) => each.name === name && each.isCopy !== true);
    // A directory with the volume's own history is ordered by its position, and is no second history.
    const lineage = stray?.position?.lineage;
    if (stray === undefined || (lineage !== undefined && lineage === volume.status.position?.lineage)) continue;
    const other = node.metadata.name;
    const adopt = `bramble volume adopt ${stray.id}`;
    return `Its volume is on ${board}, and ${other} has a second directory, which may have other data. An administrator can choose: \`${adopt} --as ${claim.metadata.name}-${other}\` gives that a claim of its own, \`${adopt} --replace\` goes on with it instead, and \`bramble volume discard ${stray.id}\` moves it to the trash`;
  }
  return undefined;
}

function describeUnplacedPath({ volume, pods, nodes }: SplitFacts): string | undefined {
  if (pods.some(usesEachBoard)) return undefined;
  const boards = listUsedBoards(volume, pods).filter((board) => nodes.some(({ metadata }) => metadata.name === board));
  const [first] = boards;
  if (first === undefined || boards.length === 1) return undefined;
  const patch = JSON.stringify({ spec: { nodeAffinity: nodeAffinityForBoard(first) } });
  return `Its pods have used ${volume.spec.hostPath?.path} on ${boards.join(" and ")}, and each board has a directory of its own. Bring the files together on one board, and name it: \`bramble patch pv ${volume.metadata.name} -p '${patch}'\`. If the boards share that path, name them all`;
}

/** Finds a pod that still runs on a board that its volume's `nodeAffinity` no longer allows. */
function describeMisplacedPod({ volume, pods, nodes }: SplitFacts): string | undefined {
  const { local, hostPath, nodeAffinity } = volume.spec;
  const path = (local ?? hostPath)?.path;
  const required = nodeAffinity?.required;
  if (path === undefined || required === undefined) return undefined;
  const [allowed] = nodes.filter((node) => matchesNodeSelector(required, node));
  const isElsewhere = ({ spec }: Pod) =>
    nodes.some((node) => node.metadata.name === spec.nodeName && !matchesNodeSelector(required, node));
  const pod = listRunning(pods).find(isElsewhere);
  if (pod === undefined || allowed === undefined) return undefined;
  return `Its volume is on ${allowed.metadata.name}, but the pod ${pod.metadata.name} writes to ${path} on ${pod.spec.nodeName}. ${formatDeletion(pod)} ends that; the files there stay`;
}

function listRunning(pods: readonly Pod[]): readonly Pod[] {
  return pods.filter(({ metadata, status }) => status.phase === "Running" && metadata.deletionTimestamp === undefined);
}

function formatDeletion({ metadata }: Pod): string {
  return `\`bramble delete pod ${metadata.name} -n ${metadata.namespace}\``;
}
