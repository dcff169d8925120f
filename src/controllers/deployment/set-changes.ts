/** Computes what to write to a Deployment's ReplicaSets: their sizes, and the annotations that record them. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { desiredReplicasKey, inheritedAnnotations, maxReplicasKey } from "./annotations.ts";
import { rolloutLimits } from "./limits.ts";
import { latestRevisionAnnotations } from "./revisions.ts";
import type { Sizes } from "./sizes.ts";

type Annotations = Readonly<Record<string, string>>;

export interface SetChange {
  readonly set: ReplicaSet;
  readonly replicas: number;
  readonly minReadySeconds: number;
  /** The annotations whose values change. */
  readonly annotations: Annotations;
}

/** Returns the new ReplicaSet with its size and annotations, ready to be created. */
export function withSizeAndAnnotations(
  deployment: Deployment,
  draft: ReplicaSet,
  old: readonly ReplicaSet[],
  replicas: number,
): ReplicaSet {
  const annotations = {
    ...inheritedAnnotations(deployment),
    ...latestRevisionAnnotations(draft, old),
    ...sizeAnnotations(deployment),
  };
  return { ...draft, metadata: { ...draft.metadata, annotations }, spec: { ...draft.spec, replicas } };
}

/**
 * Lists the ReplicaSets that need a write. With `isRescaled`, a set with pods gets new size annotations even if its
 * size stays the same.
 */
export function planReplicaSetChanges(
  deployment: Deployment,
  current: ReplicaSet | undefined,
  sizes: Sizes,
  isRescaled: boolean,
): SetChange[] {
  const old = Array.from(sizes.keys()).filter((set) => set !== current);
  const changes = Array.from(sizes, ([set, replicas]): SetChange => {
    const isSized = replicas !== set.spec.replicas || (isRescaled && replicas > 0);
    const annotations = {
      ...(set === current && { ...inheritedAnnotations(deployment), ...latestRevisionAnnotations(set, old) }),
      ...(isSized && sizeAnnotations(deployment)),
    };
    const minReadySeconds = (set === current ? deployment : set).spec.minReadySeconds ?? 0;
    return {
      set,
      replicas,
      minReadySeconds,
      annotations: changedAnnotations(annotations, set.metadata.annotations ?? {}),
    };
  });
  return changes.filter(
    ({ set, replicas, minReadySeconds, annotations }) =>
      replicas !== set.spec.replicas ||
      minReadySeconds !== (set.spec.minReadySeconds ?? 0) ||
      Object.keys(annotations).length > 0,
  );
}

function sizeAnnotations(deployment: Deployment): Annotations {
  const { replicas } = deployment.spec;
  const podsMax = replicas + rolloutLimits(deployment).maxSurge;
  return { [desiredReplicasKey]: `${replicas}`, [maxReplicasKey]: `${podsMax}` };
}

function changedAnnotations(next: Annotations, present: Annotations): Annotations {
  return Object.fromEntries(Object.entries(next).filter(([key, value]) => present[key] !== value));
}
