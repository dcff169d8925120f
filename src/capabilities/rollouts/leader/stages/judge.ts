/** Evaluates one workload's rollout from its last state, its pods and the elapsed time. Does no I/O. */

import { isPodReady } from "#api/kinds/pod-state.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import { findPinOfPod } from "#api/rules/daemon-set/board-pins.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import {
  canTest,
  countRestarts,
  findMemberFailure,
  findNotReadyCause,
  type Member,
} from "../../contract/stages/member.ts";
import { MemberTimes, type Moment, type Times } from "../../contract/stages/member-times.ts";
import type { ClosedFor } from "../../contract/stages/switch-hours.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { planRollout, type RolloutPlan } from "./plan.ts";
import type { WorkloadView } from "./workload.ts";

/** How long a pod must have been Ready. Without a probe, a pod that crashes is Ready for a moment after each start. */
const steadyMsMin = 5_000;

export interface Case {
  readonly previous: RolloutStatus | undefined;
  readonly view: WorkloadView;
  readonly terms: RolloutSettings;
  readonly closedFor: ClosedFor;
}

export class RolloutJudge {
  readonly #times = new MemberTimes();

  planFromCase({ previous, view, terms, closedFor }: Case, moment: Moment): RolloutPlan {
    const { version } = view;
    const running = new Map<string, number>();
    for (const pod of view.pods.filter((each) => !findPinOfPod(view.pins, each))) {
      const of = view.versionOf(pod) ?? "";
      running.set(of, (running.get(of) ?? 0) + (of !== "" && isPodReady(pod) ? 1 : 0));
    }
    const revision = view.revisions.find((each) => each.version === version);
    const previousMembers =
      previous && previous.version !== version ? view.membersFor(previous.version, previous.good) : [];
    const begun =
      previous?.version === version ? previous : beginVersion({ previous, version, previousMembers, running });
    const isPassed = begun.good !== version && view.changesNothing?.(version, begun.good) === true;
    const status: RolloutStatus = {
      ...(isPassed
        ? { version, attempt: begun.attempt, phase: "Complete", good: version, earlier: begun.good }
        : begun),
      abandoned: begun.abandoned?.filter((other) => running.has(other)),
    };
    // A missing pod counts against the new version only after the rollout has reached that board or pod.
    const admitted = new Set(status.stages?.flatMap(({ members = [] }) => members));
    const all = view
      .membersFor(version, status.good)
      .map((member) => (member.isMissing && !admitted.has(member.name) ? { ...member, isMissing: false } : member));
    const members = limitExcuses(
      view.layout.type === "boards" ? passOverAwayBoards(all, status, admitted) : all,
      status,
      admitted,
    );
    const times = this.#times.observe(version, members, moment);
    const plan = planRollout({
      status,
      terms,
      members,
      layout: view.layout,
      endlessWait: view.endlessWait,
      revision: revision?.number,
      changedValues: revision?.object.metadata.annotations?.[changedValuesAnnotation],
      times,
      closedFor: ({ node }) => closedFor(node),
    });
    const { isReturn } = begun;
    return withUndoProgress(isReturn ? { ...plan, status: { ...plan.status, isReturn } } : plan, members, times, view);
  }
}

/**
 * A board that is away may still have this version from an earlier rollout, as after `rollout undo`. It has not gone away
 * because of this rollout, and can prove nothing, so it passes its turn on.
 */
function passOverAwayBoards(
  members: readonly Member[],
  { version, good = version, stages = [] }: RolloutStatus,
  admitted: ReadonlySet<string>,
): readonly Member[] {
  if (good === version) return members;
  const placed = admitted.difference(new Set(stages.flatMap(({ passedOver = [] }) => passedOver)));
  return members.map((member) =>
    member.isAway && member.pod !== undefined && !placed.has(member.name) ? { ...member, passesTurn: true } : member,
  );
}

/**
 * Boards are excused only as long as the version may work on another. So a first version fails if it works nowhere,
 * and a version that no board can take fails by the deadline. A board's own trouble shows neither.
 */
function limitExcuses(
  members: readonly Member[],
  { good }: RolloutStatus,
  admitted: ReadonlySet<string>,
): readonly Member[] {
  const present = members.filter(({ isAway, isLeft }) => !isAway && !isLeft);
  if (good === undefined && present.every(({ wasBroken }) => wasBroken))
    return members.map((member) => ({ ...member, wasBroken: false }));
  const hasTaken = ({ pod, wasBroken }: Member) => pod !== undefined && (!wasBroken || isPodReady(pod));
  const mayTake = (member: Member) => !member.isAway && !member.isLeft && admitted.has(member.name) && canTest(member);
  // A board that is Ready without one of the changed services does not show that this one can be fetched.
  const isTakeable = members.some((member) => !member.isImpaired && (hasTaken(member) || mayTake(member)));
  const holdsStage = ({ passesTurn = false, wasBroken, isUnfit }: Member) => passesTurn && !wasBroken && !isUnfit;
  return isTakeable ? members : members.map((member) => ({ ...member, holdsStage: holdsStage(member) }));
}

interface VersionChange {
  readonly previous: RolloutStatus | undefined;
  readonly version: string;
  /** The boards or pods of the previous version's rollout. */
  readonly previousMembers: readonly Member[];
  /** The number of Ready pods of each version that has pods. */
  readonly running: ReadonlyMap<string, number>;
}

/** Returns the rollout's state after a change of the workload's template. */
function beginVersion(change: VersionChange): RolloutStatus {
  const { previous, version } = change;
  const isPromoted =
    previous !== undefined &&
    ![version, previous.version].includes(previous.good ?? "") &&
    countsAsGood(previous, change.previousMembers);
  const good = isPromoted ? previous.version : (previous?.good ?? findMostReadyVersion(change));
  const isUndone = previous?.phase === "Stopped" && version === good;
  const abandoned = [...(previous?.abandoned ?? []), ...(previous === undefined ? [] : [previous.version])];
  return {
    version,
    attempt: (previous?.attempt ?? 0) + 1,
    phase: version === good && !isUndone ? "Complete" : "Progressing",
    good,
    earlier: isPromoted ? previous.good : previous?.earlier,
    abandoned: [...new Set(abandoned)].filter((other) => other !== good && other !== version),
    failures: previous?.failures?.filter((failure) => isUndone || failure.version === good),
    ...(previous !== undefined && change.running.has(version) && { isReturn: true }),
    ...(isUndone && { undoing: previous.message ?? "it has failed" }),
  };
}

/**
 * Whether a version that is being replaced counts as good. It does if it runs well everywhere, even for a short time:
 * users expect a rollback to the version that they saw working. Busy boards are left out only while they are the fewer.
 */
function countsAsGood(
  { phase, failures = [], leftBehind = [], version }: RolloutStatus,
  members: readonly Member[],
): boolean {
  const failed = new Set(failures.filter((failure) => failure.version === version).map(({ member }) => member));
  const present = members.filter(({ name, isAway, isLeft }) => !isAway && !isLeft && !failed.has(name));
  const isHealthy = ({ pod }: Member) => pod !== undefined && isPodReady(pod) && countRestarts(pod) === 0;
  // The DaemonSet's own status is no help here, because it does not say which template its refusals are about.
  const behind = new Set(leftBehind.map(({ board }) => board));
  const wasPassed = ({ name, pod }: Member) => pod === undefined && behind.has(name);
  const judged = present.filter((member) => isHealthy(member) || (canTest(member) && !wasPassed(member)));
  const busy = present.filter(({ isBusy }) => isBusy);
  return phase === "Progressing" && judged.length > busy.length && judged.every(isHealthy);
}

/**
 * Returns the other version with the most Ready pods. It is the rollback target if no version is known to be good. A first
 * version that fails on most of its boards or pods is not worth keeping.
 */
function findMostReadyVersion({ previous, version, previousMembers, running }: VersionChange): string | undefined {
  const present = previousMembers.filter(({ isAway, isLeft }) => !isAway && !isLeft);
  const others = Array.from(running).filter(
    ([other, ready]) => other !== version && ready > 0 && (other !== previous?.version || ready >= present.length / 2),
  );
  return others.sort(([, one], [, other]) => other - one)[0]?.[0];
}

/** Follows a workload on its way back to the good version. The undo is complete only when that version is Ready. */
function withUndoProgress(
  plan: RolloutPlan,
  members: readonly Member[],
  times: ReadonlyMap<string, Times>,
  { versionOf }: Pick<WorkloadView, "versionOf">,
): RolloutPlan {
  const { undoing: cause = "it has failed", needsAttention: _, ...status } = plan.status;
  if (status.phase !== "Progressing" || status.version !== status.good) return plan;
  const readSteadyMs = ({ name }: Member) => times.get(name)?.steadyMs ?? 0;
  const findDifference = (member: Member): string | undefined => {
    const { name, pod, old, isAway, isLeft, wasBroken } = member;
    // A board that the undone version has broken is waited for, also if the good one fails there by now.
    if (wasBroken && !status.failures?.some((failure) => failure.member === name && !failure.wasBroken))
      return undefined;
    // It keeps its pod, because the good version cannot start there. It is listed as left behind.
    if (member.passesTurn && member.refusal !== undefined) return undefined;
    if (old !== undefined && status.abandoned?.includes(versionOf(old) ?? ""))
      return isAway ? "the board is offline, and still has the failed version" : "the failed version is being replaced";
    // A pod of an even earlier version was not touched by the update.
    if (isAway || isLeft || (pod === undefined && old !== undefined) || readSteadyMs(member) >= steadyMsMin)
      return undefined;
    const obstacle = findNotReadyCause(member, status.version);
    return obstacle ? `the earlier version is not Ready: ${obstacle.words}` : "the earlier version is starting";
  };
  const differing = members.filter((member) => findDifference(member) !== undefined);
  // Name a member that is not Ready before one that only has to stay Ready a little longer.
  const first = differing.find((member) => findNotReadyCause(member, status.version)) ?? differing[0];
  if (first === undefined) return { ...plan, status: { ...status, phase: "Undone", message: cause } };
  const where = first.node === undefined ? "" : `on ${first.node.metadata.name}, `;
  const message = `the update is being undone (${cause}); ${where}${findDifference(first)}`;
  const starting = differing.filter((member) => member.pod !== undefined && !findNotReadyCause(member, status.version));
  const waitsMs = starting.map((member) => steadyMsMin - readSteadyMs(member)).filter((ms) => ms > 0);
  // The good version may have passed while this board was away, and fail there too.
  const isStuck = differing.some((member) => findMemberFailure(member) !== undefined);
  return {
    ...plan,
    status: { ...status, undoing: cause, message, ...(isStuck && { needsAttention: true }) },
    recheckMs: shortestWaitMs(waitsMs),
  };
}
