/** Counts the versions that a workload's pods run, as its topic does, and the revisions that a Project's boards run. */

import type { Pod } from "#api/kinds/pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { compareBoardNames } from "#cli/board-choice.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { describeVersions, isUniform } from "#protocol/telemetry/describe-versions.ts";
import { countVersions, findPodVersion } from "#protocol/telemetry/running-versions.ts";
import type { NodeStep } from "../contract/board-steps.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import { findRevisionOfVersion } from "../contract/pins/choose-revisions.ts";
import type { PodProgress, RolloutContext } from "./rollout-objects.ts";
import type { ShownStep } from "./rollout-report.ts";

/** Returns a text such as `kiosk:2 on 40, kiosk:3 on 8`; undefined if all boards run the current version. */
export function describeRunningVersions(
  workload: PlainObject,
  { revisions }: RolloutContext,
  { pods, offline }: Pick<PodProgress, "pods" | "offline">,
  nowMs: number,
): string | undefined {
  const images = [...new Set(listContainers(workload["spec"]).map(({ image = "" }) => image))];
  const versions = countVersions({
    pods,
    images,
    currentHash: findCurrentHash(revisions?.at(-1), pods),
    pins: readBoardPins(workload),
    isOffline: (board) => offline.includes(board),
  });
  return isUniform({ versions }) ? undefined : describeVersions([{ versions }], nowMs);
}

/** Empty if no pod runs the current revision; undefined if that is unknown. */
function findCurrentHash(current: WorkloadRevision | undefined, pods: readonly Pod[]): string | undefined {
  if (pods.length === 0 || current === undefined) return undefined;
  const [version] = pods.filter((pod) => isPodOfRevision(pod, current)).flatMap((pod) => findPodVersion(pod) ?? []);
  return version?.hash ?? "";
}

/** Returns a text such as `revision 2 on 40 (offline: b7), revision 3 on 8`. `pods` are a Project's copies. */
export function describeRunningRevisions(context: RolloutContext, progress: PodProgress): string | undefined {
  const numbers = mapRevisionsOfBoards(context, progress);
  const groups = Map.groupBy(numbers.keys(), (board) => numbers.get(board) ?? 0);
  const describe = ([number, boards]: [number, string[]]) => {
    const offline = boards.filter((board) => progress.offline.includes(board)).sort(compareBoardNames);
    return `revision ${number} on ${boards.length}${offline.length > 0 ? ` (offline: ${formatBoardNames(offline)})` : ""}`;
  };
  const sorted = Array.from(groups).sort(([one], [other]) => one - other);
  return sorted.map(describe).join(", ") || undefined;
}

export function withRevisions(steps: readonly NodeStep[], context: RolloutContext, progress: PodProgress): ShownStep[] {
  const numbers = mapRevisionsOfBoards(context, progress);
  return steps
    .toSorted((one, other) => compareBoardNames(one.node, other.node))
    .map((step) => ({ ...step, revision: `${numbers.get(step.node) ?? "-"}` }));
}

function mapRevisionsOfBoards({ revisions = [] }: RolloutContext, { pods }: PodProgress): ReadonlyMap<string, number> {
  return new Map(
    pods.flatMap((copy) => {
      const number = findRevisionOfVersion(revisions, versionOfPod(copy))?.revision;
      return number === undefined || copy.spec.nodeName === undefined ? [] : [[copy.spec.nodeName, number]];
    }),
  );
}
