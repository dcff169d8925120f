/** The common parts of ReplicaSets and ReplicationControllers. */
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { ReplicationController } from "#api/kinds/replication-controller.ts";
import type { LabelSelector } from "#api/meta/label-selector.ts";

export type Replicated = ReplicaSet | ReplicationController;

export function selectorOf(set: Replicated): LabelSelector {
  return set.kind === "ReplicaSet" ? set.spec.selector : { matchLabels: set.spec.selector };
}
