/**
 * Plans numbered pods. Each has its own name and claims, and there are never two pods with the same name: while a pod
 * exists, on any board and in any state, its number gets no other. Pure: the same snapshot always yields the same plan.
 */
import type { PersistentVolumeClaim } from "../../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../api/kinds/pod-state.ts";
import type { Claim } from "../claims.ts";
import { earliest } from "../earliest.ts";
import { isLeaving, planClaimOwner } from "./claim-owners.ts";
import { claimNames, identityLabels, memberClaims, memberName, memberPod, type Revision } from "./identity.ts";
import { blocksOthers, type Member, type Members, type MembersSnapshot, viewMembers } from "./members.ts";
import { isBelowPartition, isDue, planRollout, type Staging, withoutStages } from "./rollout.ts";

export interface StatefulSetSnapshot extends MembersSnapshot {
  /** The templates before and after the current update. */
  readonly revisions: { readonly current: Revision; readonly update: Revision };
  /** Absent if every ordinal should get `revisions.update` at once. */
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
  /** Pods without the labels of their number. */
  readonly relabel: readonly { readonly pod: Pod; readonly labels: Readonly<Record<string, string>> }[];
  readonly remove: readonly Pod[];
  /** Pods in `remove` that have failed. */
  readonly failed: readonly Pod[];
  /** Names that belong to other pods, so that the set cannot create its own. */
  readonly taken: readonly string[];
  /** Time until the next reconcile, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

/** What to do about one number, and whether higher numbers of an ordered set must wait for it. */
type Step =
  | { readonly type: "settled" | "wait" | "create" | "taken" }
  | { readonly type: "remove"; readonly pod: Pod }
  | { readonly type: "failed"; readonly pod: Pod; readonly waitMs: number };

export function planStatefulSet(snapshot: StatefulSetSnapshot): StatefulSetPlan {
  const { set } = snapshot;
  const members = viewMembers(snapshot);
  const isOrdered = set.spec.podManagementPolicy === "OrderedReady";
  const steps = planNumbers(snapshot, members, isOrdered);
  const isSettled = steps.every(({ step }) => step.type === "settled");
  const surplus = isOrdered && !isSettled ? [] : planSurplus(members, isOrdered);
  // Surplus pods are deleted before new ones are created. Pods on absent boards are not waited for.
  const isScaled = surplus.length === 0 && members.surplus.every(({ isAway, isAwaited }) => isAway && !isAwaited);
  const isRolling = !isOrdered || (isSettled && isScaled);
  const replaced = isRolling ? planRollout(set, stagingOf(snapshot), members) : [];

  const create = steps.flatMap(({ ordinal, step }) => (step.type === "create" ? ordinal : []));
  const failed = steps.flatMap(({ step }) => (step.type === "failed" && step.waitMs === 0 ? step.pod : []));
  const stuck = steps.flatMap(({ step }) => (step.type === "remove" ? step.pod : []));
  const waiting = members.wanted.filter((ordinal) => isWaitingForClaims(members.byOrdinal.get(ordinal)));
  return {
    create: create.map((ordinal) => memberPod(set, ordinal, revisionFor(snapshot, ordinal))),
    createClaims: [...create, ...waiting].flatMap((ordinal) =>
      memberClaims(set, ordinal)
        .filter(({ metadata }) => snapshot.claim(metadata.name) === undefined)
        .map((claim) => ({ podName: memberName(set, ordinal), claim })),
    ),
    claimOwners: planClaimOwners(snapshot, members, create),
    relabel: planLabels(snapshot, members),
    remove: Array.from(new Set([...failed, ...stuck, ...surplus, ...replaced])),
    failed,
    taken: steps.flatMap(({ ordinal, step }) => (step.type === "taken" ? memberName(set, ordinal) : [])),
    recheckMs: earliest([
      ...steps.map(({ step }) => (step.type === "failed" && step.waitMs > 0 ? step.waitMs : undefined)),
      ...Array.from(members.byOrdinal.values(), (member) => waitMs(member, members.timeoutMs)),
    ]),
  };
}

/**
 * The numbers that the set should have. In an ordered set, they end at the first one that the others must wait for.
 */
function planNumbers(snapshot: StatefulSetSnapshot, { wanted, byOrdinal }: Members, isOrdered: boolean) {
  const steps: { readonly ordinal: number; readonly step: Step }[] = [];
  for (const ordinal of wanted) {
    const member = byOrdinal.get(ordinal);
    const step = member === undefined ? stepWithoutPod(snapshot, ordinal) : stepOf(snapshot, member, isOrdered);
    steps.push({ ordinal, step });
    if (isOrdered && step.type !== "settled") break;
  }
  return steps;
}

function stepWithoutPod({ set, claim, isTaken }: StatefulSetSnapshot, ordinal: number): Step {
  const name = memberName(set, ordinal);
  if (isTaken(name)) return { type: "taken" };
  const claims = Array.from(claimNames(set, ordinal).values(), claim);
  return { type: claims.some((each) => each !== undefined && isLeaving(set, each, name)) ? "wait" : "create" };
}

function stagingOf({ staging, revisions }: StatefulSetSnapshot): Staging {
  return staging ?? withoutStages(revisions.update);
}

function stepOf(snapshot: StatefulSetSnapshot, member: Member, isOrdered: boolean): Step {
  const { set, failedWaitMs } = snapshot;
  const staging = stagingOf(snapshot);
  const { pod } = member;
  if (isPodFinished(pod) && !isTerminating(pod))
    return { type: "failed", pod, waitMs: failedWaitMs(pod.metadata.name) };
  if (!isOrdered || !blocksOthers(member)) return { type: "settled" };
  // The pod cannot start with its old template, so waiting for it would never end.
  const isStuck = !isTerminating(pod) && !member.isAway && (!hasStarted(pod) || staging.isGivenUp(pod));
  return isStuck && isDue(set, staging, member) ? { type: "remove", pod } : { type: "wait" };
}

function hasStarted({ status }: Pod): boolean {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return status.phase !== "Pending" && containers.every(({ state }) => state.waiting === undefined);
}

/**
 * An ordered set deletes one pod at a time, the highest number first, and only while all lower ones are available. Pods
 * that have ended are never available.
 */
function planSurplus({ surplus }: Members, isOrdered: boolean): readonly Pod[] {
  const leaving = surplus.filter(({ pod }) => !isTerminating(pod));
  const ended = leaving.filter(({ pod }) => isPodFinished(pod));
  if (!isOrdered || ended.length > 0) return (isOrdered ? ended : leaving).map(({ pod }) => pod);
  const awaited = surplus.filter(blocksOthers);
  const [next] = leaving;
  if (next === undefined || awaited.some(({ pod }) => isTerminating(pod))) return [];
  return blocksOthers(next) && next !== awaited.at(-1) ? [] : [next.pod];
}

/** A number below the partition is created with the template from before the update. */
function revisionFor(snapshot: StatefulSetSnapshot, ordinal: number): Revision {
  const { set, revisions } = snapshot;
  const { type, rollingUpdate } = set.spec.updateStrategy;
  const isOld = type === "RollingUpdate" && isBelowPartition(set, ordinal, rollingUpdate?.partition);
  return isOld ? revisions.current : stagingOf(snapshot).revisionOf(ordinal, undefined);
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
      each === undefined ? [] : (planClaimOwner(set, memberName(set, ordinal), each, surplusPod) ?? []),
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

/** Time until the pod becomes available, or until its board is no longer waited for. */
function waitMs({ availableInMs, isAwaited, awayMs }: Member, timeoutMs: number): number | undefined {
  if (isAwaited) return timeoutMs - awayMs;
  return availableInMs === 0 ? undefined : availableInMs;
}
