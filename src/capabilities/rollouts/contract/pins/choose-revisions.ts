/** Chooses the revision to which each board is pinned, for `bramble rollout pin` and the dashboard. Pure. */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import type { BoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { memoize } from "#lib/memoize.ts";
import { isNoticePod } from "../notice-pod.ts";

export interface PinFacts {
  /** The revisions of the DaemonSet or Project, the current one last. */
  readonly revisions: readonly WorkloadRevision[];
  readonly pods: readonly Pod[];
  readonly pins: BoardPins;
  /** The last good version, if the DaemonSet has a RolloutState. */
  readonly good?: string | undefined;
}

export interface PinnableBoard {
  readonly name: string;
  /** Absent if the user may not read it. */
  readonly node?: Node | undefined;
}

export function versionOfRevision({ podLabels }: WorkloadRevision): string {
  return podLabels.at(-1) ?? "";
}

/** Several revisions of a Project may have one version. The current one then counts, or else the newest. */
export function findRevisionOfVersion(
  revisions: readonly WorkloadRevision[],
  version: string | undefined,
): WorkloadRevision | undefined {
  return revisions.findLast((revision) => versionOfRevision(revision) === version);
}

/** Finds a revision by its number, also by one that it had before an undo. */
export function findRevisionByNumber(
  revisions: readonly WorkloadRevision[],
  number: number,
): WorkloadRevision | undefined {
  return revisions.find(({ revision, earlierNumbers }) => revision === number || earlierNumbers.includes(number));
}

export function describeMissingRevision(revisions: readonly WorkloadRevision[], missing: number | string): string {
  const numbers = revisions.map(({ revision }) => revision).sort((one, other) => one - other);
  return `there is no revision ${missing}: available are ${numbers.join(", ") || "none"}`;
}

/** Whether the revision is the one that `bramble stop` has made, which runs on no board. */
export function isStoppedRevision(revision: WorkloadRevision): boolean {
  return readSpec(revision)?.nodeSelector?.[stoppedLabel] !== undefined;
}

/**
 * Returns the revision for each board: `wanted`, or else the one that the board has now. Leaves out the boards that do
 * not run the DaemonSet, as far as the user can see, and those that the revision does not select, because a pin would end their pod.
 */
export function chooseRevisions(
  facts: PinFacts,
  boards: readonly PinnableBoard[],
  wanted?: WorkloadRevision,
): ReadonlyMap<string, WorkloadRevision> {
  const { revisions, pins, good } = facts;
  const live = facts.pods.filter((pod) => !isPodFinished(pod) && !isNoticePod(pod));
  const podsByBoard = Map.groupBy(live, ({ spec }) => spec.nodeName);
  const fallback = findRevisionOfVersion(revisions, good) ?? revisions.findLast((each) => !isStoppedRevision(each));
  const chosen = new Map<string, WorkloadRevision>();
  for (const { name, node } of boards) {
    const pod = chooseServingPod(podsByBoard.get(name) ?? []);
    const own =
      findRevisionOfVersion(revisions, pins.get(name)?.version) ??
      findRevisionOfVersion(revisions, pod && versionOfPod(pod));
    const present = own ?? (fallback && node && selectsBoard(fallback, node) ? fallback : undefined);
    const revision = present && (wanted ?? present);
    if (revision !== undefined && selectsBoard(revision, node)) chosen.set(name, revision);
  }
  return chosen;
}

/** Of two pods during a surge, the older one serves. A pod that is being deleted still runs if its board is offline. */
function chooseServingPod(pods: readonly Pod[]): Pod | undefined {
  const readCreated = ({ metadata }: Pod) => metadata.creationTimestamp ?? "";
  const byAge = pods.toSorted((one, other) => readCreated(one).localeCompare(readCreated(other)));
  const staying = byAge.filter((pod) => !isTerminating(pod));
  return staying.find(({ status }) => isConditionTrue(status.conditions, "ContainersReady")) ?? staying[0] ?? byAge[0];
}

function selectsBoard(revision: WorkloadRevision, node: Node | undefined): boolean {
  const spec = readSpec(revision);
  if (spec === undefined || node === undefined) return true;
  return (spec.nodeName ?? node.metadata.name) === node.metadata.name && matchesNodeSelectorAndAffinity(spec, node);
}

const readSpec = memoize(({ template }: WorkloadRevision) => podTemplateSpecSchema.safeParse(template).data?.spec);
