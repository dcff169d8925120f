/** Decides how many pods a set creates or deletes. Pure: the same snapshot always yields the same plan. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { parseTime } from "#api/meta/time.ts";
import { doublingMs } from "#lib/backoff.ts";
import { isFromFuture } from "#lib/dates.ts";
import { type BoardFacts, sortForDeletion } from "./deletion-order.ts";
import type { Replicated } from "./replicated.ts";

export interface ReplicaSnapshot {
  readonly set: Replicated;
  /** Pods that the set controls. */
  readonly pods: readonly Pod[];
  readonly boards: BoardFacts;
  /** How much longer to wait because the last attempt was refused. */
  readonly refusedWaitMs: number;
  readonly nowMs: number;
}

export type ReplicaPlan =
  | { readonly type: "create"; readonly count: number }
  | { readonly type: "delete"; readonly pods: readonly Pod[] }
  /** The number of pods is wrong, but the next attempt must wait. */
  | { readonly type: "wait"; readonly waitMs: number }
  | { readonly type: "none" };

export function planReplicas({ set, pods, boards, refusedWaitMs, nowMs }: ReplicaSnapshot): ReplicaPlan {
  const active = pods.filter(isPodActive);
  const surplus = active.length - set.spec.replicas;
  // The garbage collector deletes the pods of a set that is being deleted.
  if (surplus === 0 || set.metadata.deletionTimestamp !== undefined) return { type: "none" };
  const waitMs = Math.max(refusedWaitMs, surplus < 0 ? replacementWaitMs(set, pods, nowMs) : 0);
  if (waitMs > 0) return { type: "wait", waitMs };
  if (surplus < 0) return { type: "create", count: -surplus };
  return { type: "delete", pods: sortForDeletion(active, boards, nowMs).slice(0, surplus) };
}

const replacementDelays = { delayMsMin: 1000, delayMsMax: 300_000 };
/** Only failed pods created within this time count towards the back-off. */
const failuresWithinMs = 900_000;

/**
 * Returns the back-off before failed pods are replaced. Each replica may fail once without a delay, since an eviction
 * is not a crash loop. Failed pods are kept, as in Kubernetes, so their number is the number of attempts.
 */
function replacementWaitMs(set: Replicated, pods: readonly Pod[], nowMs: number): number {
  const bornMs = pods
    .filter(({ status }) => status.phase === "Failed")
    .map(({ metadata }) => parseTime(metadata.creationTimestamp ?? "") ?? 0)
    .filter((ms) => nowMs - ms < failuresWithinMs && !isFromFuture(ms, nowMs));
  const repeated = bornMs.length - set.spec.replicas;
  if (repeated <= 0) return 0;
  const delayMs = doublingMs(replacementDelays, repeated - 1);
  return Math.min(delayMs, Math.max(0, Math.max(...bornMs) + delayMs - nowMs));
}
