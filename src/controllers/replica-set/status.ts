/** Computes the status of a ReplicaSet or ReplicationController. */
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { availableInMs } from "../pod-availability.ts";
import type { Replicated } from "./replicated.ts";

/** Why the last attempt to create or delete pods failed. */
export interface ReplicaFailure {
  readonly reason: "FailedCreate" | "FailedDelete";
  readonly message: string;
}

const replicaFailure = "ReplicaFailure";

/** The last failure, as the set's status shows it. */
export function readRecordedFailure({ status }: Replicated): ReplicaFailure | undefined {
  const condition = findCondition(status.conditions, replicaFailure);
  if (condition?.status !== "True") return undefined;
  const reason = condition.reason === "FailedDelete" ? "FailedDelete" : "FailedCreate";
  return { reason, message: condition.message ?? "" };
}

export interface ObservedReplicas {
  readonly status: ReplicaSet["status"];
  /** Milliseconds until a ready pod becomes available, if there is one. */
  readonly availableInMs: number | undefined;
}

/** Computes the set's status from `pods`, the pods that it controls. */
export function observeReplicas(
  set: Replicated,
  pods: readonly Pod[],
  failure: ReplicaFailure | undefined,
  nowMs: number,
): ObservedReplicas {
  const active = pods.filter(isPodActive);
  const waits = active.flatMap((pod) => availableInMs(pod, set.spec.minReadySeconds ?? 0, nowMs) ?? []);
  const templateLabels = { matchLabels: set.spec.template?.metadata.labels };
  const proving = waits.filter((waitMs) => waitMs > 0);
  const conditions = computeConditions(set, failure, nowMs);
  return {
    status: {
      replicas: active.length,
      fullyLabeledReplicas: active.filter(({ metadata }) => matchesLabelSelector(templateLabels, metadata.labels))
        .length,
      readyReplicas: active.filter(isPodReady).length,
      availableReplicas: waits.length - proving.length,
      ...(set.kind === "ReplicaSet" && {
        terminatingReplicas: pods.filter((pod) => isTerminating(pod) && !isPodFinished(pod)).length,
      }),
      observedGeneration: set.metadata.generation ?? 0,
      ...(conditions.length > 0 && { conditions }),
    },
    availableInMs: proving.length === 0 ? undefined : Math.min(...proving),
  };
}

function computeConditions(set: Replicated, failure: ReplicaFailure | undefined, nowMs: number) {
  const known = set.status.conditions ?? [];
  if (failure === undefined) return known.filter(({ type }) => type !== replicaFailure);
  // Keep the first message. Each attempt names a different pod in its message, and would otherwise cause a write.
  if (findCondition(known, replicaFailure)?.reason === failure.reason) return known;
  return withCondition(known, { type: replicaFailure, status: "True", ...failure }, formatTime(nowMs));
}
