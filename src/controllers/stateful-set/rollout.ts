/** Chooses the pods of a StatefulSet to replace after its template has changed, starting with the highest number. */

import type { StatefulSet } from "../../api/kinds/apps/stateful-set.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isTerminating } from "../../api/kinds/pod-state.ts";
import { resolvePercent } from "../../api/meta/int-or-string.ts";
import { type Revision, revisionLabel } from "./identity.ts";
import { blocksOthers, type Member, type Members } from "./members.ts";

/** The revision that each ordinal should have, and when its pod may be replaced. */
export interface Staging {
  /** Returns the revision that the ordinal should have. `pod` is its current pod, if any. */
  revisionOf(ordinal: number, pod: Pod | undefined): Revision;
  mayReplace(pod: Pod): boolean;
  /** Whether the pod's version was abandoned, so that the rollout does not wait for the pod to work. */
  isGivenUp(pod: Pod): boolean;
}

export function withoutStages(update: Revision): Staging {
  return { revisionOf: () => update, mayReplace: () => true, isGivenUp: () => false };
}

/**
 * Whether the update will replace the pod, now or later. `updateRevision` is the name of the current template's
 * revision.
 */
export function isOutdated(set: StatefulSet, updateRevision: string, { ordinal, pod }: Member): boolean {
  const { type, rollingUpdate } = set.spec.updateStrategy;
  if (type !== "RollingUpdate" || isBelowPartition(set, ordinal, rollingUpdate?.partition)) return false;
  return pod.metadata.labels?.[revisionLabel] !== updateRevision;
}

/** Whether the ordinal is below the partition, and so keeps the template from before the update. */
export function isBelowPartition({ spec }: StatefulSet, ordinal: number, partition = 0): boolean {
  return ordinal < (spec.ordinals?.start ?? 0) + partition;
}

/** Whether the pod should be replaced as soon as the limits allow. */
export function isDueForReplacement(set: StatefulSet, staging: Staging, member: Member): boolean {
  return isOutdated(set, staging.revisionOf(member.ordinal, member.pod).name, member) && staging.mayReplace(member.pod);
}

/** The pods to delete. At most `maxUnavailable` pods are unavailable because of the update. */
export function planRollout(set: StatefulSet, staging: Staging, members: Members): readonly Pod[] {
  const { byOrdinal, wanted } = members;
  const present = wanted.flatMap((ordinal) => byOrdinal.get(ordinal) ?? []);
  const missing = wanted.length - present.length;
  let budget = maxUnavailable(set) - missing - present.filter(blocksOthers).length;
  const replace: Pod[] = [];
  for (const member of present.toReversed()) {
    // Skip pods on offline boards: their deletion could not finish until the board returns.
    if (!isDueForReplacement(set, staging, member) || isTerminating(member.pod) || member.isAway) continue;
    // Replacing a pod that is already unavailable uses none of the budget.
    if (blocksOthers(member)) replace.push(member.pod);
    else if (budget > 0) {
      replace.push(member.pod);
      budget -= 1;
    }
  }
  return replace;
}

function maxUnavailable({ spec }: StatefulSet): number {
  const value = spec.updateStrategy.rollingUpdate?.maxUnavailable ?? 1;
  return Math.max(1, resolvePercent(value, spec.replicas, "down") ?? 1);
}
