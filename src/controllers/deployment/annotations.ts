/** Annotations of ReplicaSets that a Deployment writes, with the names that `kubectl` and other tools read. */
import type { ReplicaSet } from "../../api/kinds/apps/replica-set.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { failureAnnotation, revisionKey } from "../../api/rules/deployment/names.ts";

/** Earlier revision numbers of a ReplicaSet that was rolled back to: `1,3`. */
export const revisionHistoryKey = "deployment.kubernetes.io/revision-history";
/** The Deployment's number of replicas when the ReplicaSet got its size. */
export const desiredReplicasKey = "deployment.kubernetes.io/desired-replicas";
/** The largest number of pods allowed at that time, including `maxSurge`. */
export const maxReplicasKey = "deployment.kubernetes.io/max-replicas";

/** Annotations of a Deployment that are not copied to its ReplicaSets. */
const ownKeys: ReadonlySet<string> = new Set([
  "kubectl.kubernetes.io/last-applied-configuration",
  "deprecated.deployment.rollback.to",
  revisionKey,
  revisionHistoryKey,
  desiredReplicasKey,
  maxReplicasKey,
  failureAnnotation,
]);

/** The annotations that a ReplicaSet copies from its Deployment, such as the cause of a change. */
export function inheritedAnnotations({ metadata }: ApiObject): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(([key]) => !ownKeys.has(key)));
}

export function withoutAnnotations<T extends ApiObject>(object: T, keys: readonly string[]): T {
  const kept = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => !keys.includes(key));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } };
}

/** 0 if the ReplicaSet has no valid revision number. Kubernetes counts in 64 bits. */
export function revisionOf({ metadata }: ReplicaSet): bigint {
  const text = metadata.annotations?.[revisionKey] ?? "";
  return /^\d{1,19}$/.test(text) ? BigInt(text) : 0n;
}

/** An annotation's value as a whole number; undefined if it is none, since people can edit annotations. */
export function countIn({ metadata }: ReplicaSet, key: string): number | undefined {
  const text = metadata.annotations?.[key] ?? "";
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}
