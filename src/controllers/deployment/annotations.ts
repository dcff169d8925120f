/** Annotations of ReplicaSets that a Deployment writes, with the names that `kubectl` and other tools read. */

import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import {
  changedByAnnotation,
  failureAnnotation,
  fateAnnotation,
  revisionHistoryKey,
  revisionKey,
} from "#api/rules/deployment/names.ts";

/** The Deployment's number of replicas when the ReplicaSet got its size. */
export const desiredReplicasKey = "deployment.kubernetes.io/desired-replicas";
/** The maximum number of pods, including `maxSurge`, when the ReplicaSet got its size. */
export const maxReplicasKey = "deployment.kubernetes.io/max-replicas";

/** Annotations of a Deployment that are not copied to its ReplicaSets. */
const ownKeys: ReadonlySet<string> = new Set([
  lastAppliedAnnotation,
  "deprecated.deployment.rollback.to",
  revisionKey,
  revisionHistoryKey,
  desiredReplicasKey,
  maxReplicasKey,
  failureAnnotation,
  fateAnnotation,
  changedByAnnotation,
  containerOrderAnnotation.key,
]);

/** The annotations that a ReplicaSet copies from its Deployment, such as the cause of a change. */
export function inheritedAnnotations({ metadata }: ApiObject): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(([key]) => !ownKeys.has(key)));
}

export function withoutAnnotations<T extends ApiObject>(object: T, keys: readonly string[]): T {
  const kept = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => !keys.includes(key));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } };
}

/** Returns the ReplicaSet's revision number, a 64-bit integer as in Kubernetes; 0 if it is missing or invalid. */
export function revisionOf({ metadata }: ReplicaSet): bigint {
  const text = metadata.annotations?.[revisionKey] ?? "";
  return /^\d{1,19}$/.test(text) ? BigInt(text) : 0n;
}

/** Reads an annotation as a whole number; undefined if it is missing or invalid, since users can edit it. */
export function readCountAnnotation({ metadata }: ReplicaSet, key: string): number | undefined {
  const text = metadata.annotations?.[key] ?? "";
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}
