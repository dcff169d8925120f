/** Revision numbers of a Deployment's ReplicaSets, and the old sets that are kept for a rollback. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { revisionHistoryKey, revisionKey } from "#api/rules/deployment/names.ts";
import { canonicalTemplateText } from "#api/rules/deployment/template-text.ts";
import { revisionOf } from "./annotations.ts";
import { isScaledToZero } from "./sizes.ts";

const historyMax = 100;
/** The value of `revisionHistoryLimit` that means no limit. */
const int32Max = 2 ** 31 - 1;

/** The annotations that make `current` the latest revision and record its previous number. `old` is sorted. */
export function latestRevisionAnnotations(
  current: ReplicaSet,
  old: readonly ReplicaSet[],
): Readonly<Record<string, string>> {
  const latest = old.at(-1);
  const next = (latest === undefined ? 0n : revisionOf(latest)) + 1n;
  const before = revisionOf(current);
  if (before >= next) return {};
  if (before === 0n) return { [revisionKey]: `${next}` };
  return { [revisionKey]: `${next}`, [revisionHistoryKey]: appendToRevisionHistory(current.metadata, before) };
}

/** Returns the annotation's value that lists a revision's earlier numbers, with one more. */
export function appendToRevisionHistory({ annotations }: ObjectMeta, number: bigint | number): string {
  const history = annotations?.[revisionHistoryKey]?.split(",") ?? [];
  return [...history, number].slice(-historyMax).join(",");
}

/** Old sets beyond `revisionHistoryLimit`, the oldest revisions first. Sets that still have pods are kept. */
export function setsBeyondHistoryLimit({ spec }: Deployment, old: readonly ReplicaSet[]): ReplicaSet[] {
  const { revisionHistoryLimit } = spec;
  const kept = old.filter((set) => set.metadata.deletionTimestamp === undefined);
  if (revisionHistoryLimit === int32Max) return [];
  return kept.slice(0, Math.max(0, kept.length - revisionHistoryLimit)).filter(isScaledToZero);
}

export interface Generations {
  /** The ReplicaSet with the Deployment's template, if there is one. */
  readonly current: ReplicaSet | undefined;
  /** All other ReplicaSets, from the oldest revision to the newest. */
  readonly old: readonly ReplicaSet[];
}

export function splitCurrentAndOldSets({ spec }: Deployment, sets: readonly ReplicaSet[]): Generations {
  const text = canonicalTemplateText(spec.template);
  // An adopted set can have the same template as another one. The older one counts as current, as in `kubectl
  // describe`.
  const current = sets.toSorted(compareByAge).find((set) => canonicalTemplateText(set.spec.template) === text);
  return { current, old: sets.filter((set) => set !== current).sort(compareByRevision) };
}

/** Sorts by revision, then by age. Age alone is unreliable, because a board's clock may jump. */
function compareByRevision(a: ReplicaSet, b: ReplicaSet): number {
  const one = revisionOf(a);
  const other = revisionOf(b);
  return one === other ? compareByAge(a, b) : one < other ? -1 : 1;
}

function compareByAge({ metadata: a }: ReplicaSet, { metadata: b }: ReplicaSet): number {
  const [one, other] = [a, b].map(({ creationTimestamp = "", name }) => `${creationTimestamp} ${name}`);
  return (one ?? "") < (other ?? "") ? -1 : 1;
}
