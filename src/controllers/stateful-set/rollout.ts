/** Chooses the pods of a StatefulSet to replace after its template has changed, starting with the highest number. */

import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { chooseUnready, countTurns, listFailedAway, type Place } from "../unready-pods.ts";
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
function isDueForReplacement(set: StatefulSet, staging: Staging, member: Member): boolean {
  return isOutdated(set, staging.revisionOf(member.ordinal, member.pod).name, member) && staging.mayReplace(member.pod);
}

export interface Rollout {
  /** Old pods that are not available, and may be deleted. */
  readonly unready: readonly Pod[];
  /** Old pods that work, and may be deleted. At most `maxUnavailable` pods are unavailable because of the update. */
  readonly working: readonly Pod[];
  /** Time until an old pod that is starting counts as broken. */
  readonly recheckMs: number | undefined;
}

export function planRollout(set: StatefulSet, staging: Staging, members: Members, nowMs: number): Rollout {
  const places = listPlaces(members, (ordinal, pod) => staging.revisionOf(ordinal, pod).name);
  // Skip pods on offline boards: their deletion could not finish until the board returns.
  const due = places.flatMap(({ member, ...place }) =>
    member !== undefined && isDueForReplacement(set, staging, member) && !isTerminating(member.pod) && !member.isAway
      ? { ...place, member }
      : [],
  );
  const isOrdered = set.spec.podManagementPolicy === "OrderedReady";
  const unready = due.filter(({ member }) => !isPodReady(member.pod));
  const limit = countTurns(maxUnavailable(set), places, nowMs);
  // An ordered set replaces its lowest pod that is not Ready first, and the missing ones wait for that.
  const { broken, inTurn, recheckMs } = chooseUnready(
    isOrdered ? unready : unready.toReversed(),
    places.filter(({ member }) => !isOrdered || member !== undefined),
    limit,
    nowMs,
  );
  const givenUp = due.filter(({ member }) => blocksOthers(member) && staging.isGivenUp(member.pod));

  // Pods that wait for `minReadySeconds` go first, so that no more are unavailable than the limit allows.
  const queue = due
    .map(({ member }) => member)
    .filter(({ pod }) => isPodReady(pod))
    .toReversed()
    .toSorted((one, other) => Number(blocksOthers(other)) - Number(blocksOthers(one)));
  const failedAway = listFailedAway(places, nowMs);
  const busy = places.filter((place) => {
    const { member, updated, isProven, isAway } = place;
    if (member === undefined || failedAway.includes(place)) return true;
    return (blocksOthers(member) && !queue.includes(member)) || (updated !== undefined && !isProven && !isAway);
  });
  return {
    unready: [...broken, ...inTurn, ...givenUp].map(({ member }) => member.pod),
    working: queue.slice(0, Math.max(0, limit - busy.length)).map(({ pod }) => pod),
    recheckMs,
  };
}

/** Describes each wanted ordinal. `versionOf` names the revision that it should have. */
export function listPlaces(
  { wanted, byOrdinal }: Members,
  versionOf: (ordinal: number, pod: Pod | undefined) => string,
): (Place & { readonly member: Member | undefined })[] {
  return wanted.map((ordinal) => {
    const member = byOrdinal.get(ordinal);
    const version = versionOf(ordinal, member?.pod);
    // The pod of a lost board is evicted, but still tells how its version did.
    const pod = member !== undefined && (member.isAway || !isTerminating(member.pod)) ? member.pod : undefined;
    const isUpdated = pod?.metadata.labels?.[revisionLabel] === version;
    return {
      member,
      version,
      updated: isUpdated ? pod : undefined,
      old: isUpdated ? undefined : pod,
      isProven: isUpdated && member?.provenInMs === 0,
      isAway: member?.isAway ?? false,
      isAwaited: member?.isAwaited ?? false,
    };
  });
}

function maxUnavailable({ spec }: StatefulSet): number {
  const value = spec.updateStrategy.rollingUpdate?.maxUnavailable ?? 1;
  return Math.max(1, resolvePercent(value, spec.replicas, "down") ?? 1);
}
