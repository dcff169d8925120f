/**
 * Plans a StatefulSet's pods. Each has its own name and claims. While a pod exists, on any board and in any state, no
 * second pod is created for its ordinal. Pure: the same snapshot always yields the same plan.
 */
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { Claim } from "../claims.ts";
import { shortestWaitMs } from "../earliest.ts";
import { isClaimBeingRemoved, planClaimOwner } from "./claim-owners.ts";
import {
  buildPodClaims,
  buildStatefulPod,
  claimNames,
  identityLabels,
  type Revision,
  statefulPodName,
} from "./identity.ts";
import { blocksOthers, type Member, type Members, type MembersSnapshot, readPodStates } from "./members.ts";
import { isBelowPartition, planRollout, type Rollout, type Staging, withoutStages } from "./rollout.ts";

export interface StatefulSetSnapshot extends MembersSnapshot {
  /** The templates before and after the current update. */
  readonly revisions: { readonly current: Revision; readonly update: Revision };
  /** The limits of a staged rollout; absent if all pods may get the new revision. */
  readonly staging?: Staging | undefined;
  /** Finds a claim in the set's namespace. */
  claim(name: string): PersistentVolumeClaim | undefined;
  /** Whether a pod that the set does not control has this name. */
  isTaken(podName: string): boolean;
  /** How much longer a failed pod is kept, so that a pod that cannot run is not recreated in a loop. */
  failedWaitMs(podName: string): number;
}

export interface StatefulSetPlan {
  readonly create: readonly Pod[];
  /** Missing claims, both of pods to create and of existing pods that wait for them. */
  readonly createClaims: readonly { readonly podName: string; readonly claim: PersistentVolumeClaim }[];
  /** Claims with new owners. They are written before any pod is deleted. */
  readonly claimOwners: readonly Claim<PersistentVolumeClaim>[];
  /** Pods that lack the labels of their ordinal. */
  readonly relabel: readonly { readonly pod: Pod; readonly labels: Readonly<Record<string, string>> }[];
  readonly remove: readonly Pod[];
  /** Pods in `remove` that the update replaces, each with its successor. */
  readonly replaced: readonly { readonly old: Pod; readonly next: Pod }[];
  /** Pods in `remove` that have failed. */
  readonly failed: readonly Pod[];
  /** The pod names that the StatefulSet needs, but that pods of other owners already use. */
  readonly taken: readonly string[];
  /** Time until the next reconcile, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

/** The action for one ordinal. In an ordered set, higher ordinals wait unless it is `settled`. */
type Step =
  | { readonly type: "settled" | "wait" | "create" | "taken" }
  | { readonly type: "remove"; readonly pod: Pod }
  | { readonly type: "failed"; readonly pod: Pod; readonly waitMs: number };

export function planStatefulSet(snapshot: StatefulSetSnapshot): StatefulSetPlan {
  const { set } = snapshot;
  const members = readPodStates(snapshot);
  const isOrdered = set.spec.podManagementPolicy === "OrderedReady";
  const rollout = planRollout(set, stagingOrDefault(snapshot), members, snapshot.nowMs);
  const steps = planOrdinals(snapshot, members, rollout, isOrdered);
  const isSettled = steps.every(({ step }) => step.type === "settled");
  const surplus = isOrdered && !isSettled ? [] : planScaleDown(members, isOrdered);
  // Delete surplus pods before the rolling update starts. Do not wait for those on boards that stay offline.
  const isScaled = surplus.length === 0 && members.surplus.every(({ isAway, isAwaited }) => isAway && !isAwaited);
  const isRolling = !isOrdered || (isSettled && isScaled);
  const replaced = isRolling ? Array.from(new Set([...rollout.unready, ...rollout.working])) : [];

  const create = steps.flatMap(({ ordinal, step }) => (step.type === "create" ? ordinal : []));
  const failed = steps.flatMap(({ step }) => (step.type === "failed" && step.waitMs === 0 ? step.pod : []));
  const stuck = steps.flatMap(({ step }) => (step.type === "remove" ? step.pod : []));
  const waiting = members.wanted.filter((ordinal) => isWaitingForClaims(members.byOrdinal.get(ordinal)));
  return {
    create: create.map((ordinal) => buildStatefulPod(set, ordinal, revisionFor(snapshot, ordinal))),
    createClaims: [...create, ...waiting].flatMap((ordinal) =>
      buildPodClaims(set, ordinal)
        .filter(({ metadata }) => snapshot.claim(metadata.name) === undefined)
        .map((claim) => ({ podName: statefulPodName(set, ordinal), claim })),
    ),
    claimOwners: planClaimOwners(snapshot, members, create),
    relabel: planLabels(snapshot, members),
    remove: Array.from(new Set([...failed, ...stuck, ...surplus, ...replaced])),
    replaced: Array.from(members.byOrdinal.values())
      .filter(({ pod }) => replaced.includes(pod))
      .map(({ ordinal, pod }) => ({ old: pod, next: buildStatefulPod(set, ordinal, revisionFor(snapshot, ordinal)) })),
    failed,
    taken: steps.flatMap(({ ordinal, step }) => (step.type === "taken" ? statefulPodName(set, ordinal) : [])),
    recheckMs: shortestWaitMs([
      rollout.recheckMs,
      ...steps.map(({ step }) => (step.type === "failed" && step.waitMs > 0 ? step.waitMs : undefined)),
      ...Array.from(members.byOrdinal.values(), (member) => msUntilRecheck(member, members.timeoutMs)),
    ]),
  };
}

/** Plans a step for each wanted ordinal. In an ordered set, stops at the first one that blocks the others. */
function planOrdinals(
  snapshot: StatefulSetSnapshot,
  { wanted, byOrdinal }: Members,
  rollout: Rollout,
  isOrdered: boolean,
) {
  const steps: { readonly ordinal: number; readonly step: Step }[] = [];
  for (const ordinal of wanted) {
    const member = byOrdinal.get(ordinal);
    const step =
      member === undefined
        ? stepForMissingPod(snapshot, ordinal)
        : stepForExistingPod(snapshot, member, rollout, isOrdered);
    steps.push({ ordinal, step });
    if (isOrdered && step.type !== "settled") break;
  }
  return steps;
}

function stepForMissingPod({ set, claim, isTaken }: StatefulSetSnapshot, ordinal: number): Step {
  const name = statefulPodName(set, ordinal);
  if (isTaken(name)) return { type: "taken" };
  const claims = Array.from(claimNames(set, ordinal).values(), claim);
  return {
    type: claims.some((each) => each !== undefined && isClaimBeingRemoved(set, each, name)) ? "wait" : "create",
  };
}

function stagingOrDefault({ staging, revisions }: StatefulSetSnapshot): Staging {
  return staging ?? withoutStages(revisions.update);
}

function stepForExistingPod(snapshot: StatefulSetSnapshot, member: Member, rollout: Rollout, isOrdered: boolean): Step {
  const { failedWaitMs } = snapshot;
  const staging = stagingOrDefault(snapshot);
  const { pod } = member;
  if (isPodFinished(pod) && !isTerminating(pod))
    return { type: "failed", pod, waitMs: failedWaitMs(pod.metadata.name) };
  if (!isOrdered || !blocksOthers(member)) return { type: "settled" };
  // Replace an outdated pod that cannot start, because waiting for it would never end.
  const isStuck = !hasStarted(pod) || staging.isGivenUp(pod);
  return isStuck && rollout.unready.includes(pod) ? { type: "remove", pod } : { type: "wait" };
}

function hasStarted({ status }: Pod): boolean {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return status.phase !== "Pending" && containers.every(({ state }) => state.waiting === undefined);
}

/**
 * Chooses the surplus pods to delete. An ordered set deletes ended pods at once, and others one at a time, the highest
 * ordinal first, and only while all lower ones are available.
 */
function planScaleDown({ surplus }: Members, isOrdered: boolean): readonly Pod[] {
  const leaving = surplus.filter(({ pod }) => !isTerminating(pod));
  const ended = leaving.filter(({ pod }) => isPodFinished(pod));
  if (!isOrdered || ended.length > 0) return (isOrdered ? ended : leaving).map(({ pod }) => pod);
  const awaited = surplus.filter(blocksOthers);
  const [next] = leaving;
  if (next === undefined || awaited.some(({ pod }) => isTerminating(pod))) return [];
  return blocksOthers(next) && next !== awaited.at(-1) ? [] : [next.pod];
}

/** Returns the revision for a new pod. An ordinal below the partition gets the one from before the update. */
function revisionFor(snapshot: StatefulSetSnapshot, ordinal: number): Revision {
  const { set, revisions } = snapshot;
  const { type, rollingUpdate } = set.spec.updateStrategy;
  const isOld = type === "RollingUpdate" && isBelowPartition(set, ordinal, rollingUpdate?.partition);
  return isOld ? revisions.current : stagingOrDefault(snapshot).revisionOf(ordinal, undefined);
}

function isWaitingForClaims(member: Member | undefined): boolean {
  return member?.pod.status.phase === "Pending" && !isTerminating(member.pod);
}

function planClaimOwners(
  { set, claim }: StatefulSetSnapshot,
  { byOrdinal, surplus }: Members,
  create: readonly number[],
): readonly Claim<PersistentVolumeClaim>[] {
  return [...byOrdinal.keys(), ...create].flatMap((ordinal) => {
    const surplusPod = surplus.find((member) => member.ordinal === ordinal)?.pod;
    return Array.from(claimNames(set, ordinal).values(), claim).flatMap((each) =>
      each === undefined ? [] : (planClaimOwner(set, statefulPodName(set, ordinal), each, surplusPod) ?? []),
    );
  });
}

function planLabels({ set }: StatefulSetSnapshot, { byOrdinal }: Members): StatefulSetPlan["relabel"] {
  return Array.from(byOrdinal.values()).flatMap(({ ordinal, pod }) => {
    const labels = identityLabels(set, ordinal);
    const isLabelled = Object.entries(labels).every(([key, value]) => pod.metadata.labels?.[key] === value);
    return isLabelled || isTerminating(pod) ? [] : { pod, labels };
  });
}

/** Time until the pod becomes available or has run steadily, or until its board is no longer waited for. */
function msUntilRecheck(
  { availableInMs, provenInMs, isAwaited, awayMs }: Member,
  timeoutMs: number,
): number | undefined {
  if (isAwaited) return timeoutMs - awayMs;
  return [availableInMs, provenInMs].find((waitMs) => waitMs !== 0);
}
