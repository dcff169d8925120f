/** Takes a workload's version through the stages of its policy, up to the first that has not passed. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { shortDuration } from "#api/printing.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import type { RolloutStage } from "../../contract/rollout-policy.ts";
import type { RolloutStatus, StageStatus } from "../../contract/rollout-state.ts";
import { canTest, findMemberFailure, type Member } from "../../contract/stages/member.ts";
import type { Times } from "../../contract/stages/member-times.ts";
import {
  chooseStageMembers,
  chooseStageReplicas,
  hasOnePlace,
  hasStartedUpdating,
  nodesMatchingStage,
  stageWaitSeconds,
} from "../../contract/stages/stages.ts";
import { oneStage, type RolloutSettings } from "../../contract/stages/terms.ts";
import { type Obstacle, type Stage, type StageMember, walkStages } from "../../contract/stages/walk-stages.ts";
import type { Layout } from "./workload.ts";

export interface RolloutSnapshot {
  /** The rollout's status, whose `version` is the workload's current version. */
  readonly status: RolloutStatus;
  readonly revision: number | undefined;
  /** The keys of ConfigMaps and Secrets that this revision has changed. */
  readonly changedValues?: string | undefined;
  readonly terms: RolloutSettings;
  readonly members: readonly Member[];
  readonly times: ReadonlyMap<string, Times>;
  readonly layout: Layout;
  /** Why the workload's controller gives no more turns until a board returns. */
  readonly endlessWait?: string | undefined;
  /** Why the member's old pod must not be replaced at this hour. */
  closedFor(member: Member): string | undefined;
}

/** The shortest time for which the new pod of a broken board must be Ready to prove a version. */
const repairedMs = 10_000;
/** A board whose link the version has cut goes back by itself and reports within this time, so it needs no stand-in. */
const standInMsMin = 180_000;

type Wait = Pick<RolloutStatus, "message" | "needsAttention" | "approval">;

type Outcome =
  | { readonly type: "passed" }
  | { readonly type: "failed"; readonly failed: ReadonlySet<string> }
  | { readonly type: "waits"; readonly wait: Wait; readonly recheckMs?: number | undefined };

interface WorkloadStage extends Stage {
  readonly entry: StageStatus;
  /** Why the stage must not begin yet. */
  readonly bar: Wait | undefined;
  /** The boards that could run a pod of this stage of a Deployment. */
  readonly hosts: readonly string[];
  /** The pinned boards of a stage that has no others. */
  readonly pinned: readonly string[];
  /** How long the stage waits for a member that has gone away with the version. */
  readonly lostMs: number;
  /** Whether it is watched beyond its own wait, because it is the last chance for an automatic rollback. */
  readonly isLastWatch: boolean;
}

/** Evaluates the stages in order. `failed` names the members on which the version has failed. */
export function evaluateStages(
  snapshot: RolloutSnapshot,
  failed: ReadonlySet<string>,
): Outcome & { readonly stages: StageStatus[] } {
  const halt = findHalt(snapshot);
  if (halt !== undefined) return { type: "waits", stages: snapshot.status.stages ?? [], wait: halt };
  const { all, free } = divideIntoStages(snapshot, failed);
  const { passed, current } = walkStages(all);
  const stages: StageStatus[] = passed.map(({ entry }) => ({ ...entry, passedOver: undefined, passed: true }));
  if (current === undefined)
    return free.length === 0 ? { type: "passed", stages } : { type: "waits", stages, wait: describeMissingStage(free) };
  const { stage, reason, members, recheckMs } = current;
  if (stage.bar !== undefined) return { type: "waits", stages, wait: stage.bar };
  if (stage.hasBegun || stage.members.length > 0) stages.push(stage.entry);
  if (reason === "failed") return { type: "failed", stages, failed: new Set(members) };
  if (stage.pinned.length > 0) return { type: "waits", stages, wait: waits.canary(stage.entry.name, stage.pinned) };
  const obstacle = stage.members.length === 0 ? { reason, members: stage.hosts } : current;
  return {
    type: "waits",
    stages,
    wait: describeStageWait(stage, obstacle, snapshot),
    recheckMs,
  };
}

function findHalt({ status, terms, members, layout }: RolloutSnapshot): Wait | undefined {
  if (terms.missingPolicy !== undefined && status.good !== undefined) return waits.policy(terms.missingPolicy);
  if (members.length > 0) return undefined;
  return listPinned(layout).length > 0 ? waits.pins : waits.pods;
}

function listPinned(layout: Layout): readonly Node[] {
  return (layout.type === "boards" && layout.pinned) || [];
}

/** Returns the stages that take part in this rollout, and the members that are in none of them. */
function divideIntoStages(snapshot: RolloutSnapshot, failed: ReadonlySet<string>) {
  const { status, terms, members, layout, times } = snapshot;
  const standInMs = Math.max(terms.deadlineSeconds * 1000, standInMsMin);
  const standInDueMs = ({ name }: Member) => standInMs - (times.get(name)?.presenceMs ?? 0);
  const isLongAway = (member: Member) => member.isAway && standInDueMs(member) <= 0;
  const all: WorkloadStage[] = [];
  let free = members;
  for (const rule of terms.stages) {
    if (free.length === 0) break;
    const { name, nodeSelector, maxFailures } = rule;
    const before = status.stages?.find((stage) => stage.name === name);
    const hasPassed = before?.passed === true;
    const choice = {
      free,
      total: members.length,
      chosen: new Set(before?.members),
      passedOver: before?.passedOver,
      hasPassed,
      // A StatefulSet's pods may need each other for a quorum, so no second one is put at risk.
      isLongAway: layout.type === "boards" ? isLongAway : undefined,
    };
    const isOfReplicas = layout.type === "replicas";
    const own = isOfReplicas ? chooseStageReplicas(rule, choice, layout.hosts) : chooseStageMembers(rule, choice);
    const hosts = isOfReplicas ? nodesMatchingStage(rule, layout.hosts).map(({ metadata }) => metadata.name) : [];
    const isFirst = all.length === 0;
    // A stage that has begun is never left out: that would pass it without proof.
    const isRequired = before !== undefined || (isFirst && (layout.type === "boards" || hosts.length > 0));
    const pinned = own.length === 0 && nodeSelector !== undefined ? nodesMatchingStage(rule, listPinned(layout)) : [];
    // Pinned boards hold no stage. But a canary may be pinned because it fails, and that must not release the version.
    const isOnlyTest =
      isFirst && before !== undefined && !hasPassed && ![undefined, status.version].includes(status.good);
    if (pinned.length > 0 && !isOnlyTest) continue;
    if (own.length === 0 && !isRequired) continue;
    const taken = new Set(own.map((member) => member.name));
    free = free.filter((member) => !taken.has(member.name));
    const isLast = free.length === 0;
    const waitMs = (isLast ? computeLastWaitSeconds(rule, terms) : stageWaitSeconds(rule)) * 1000;
    const bar = before === undefined ? findBar(rule, snapshot) : undefined;
    const isOfOneBoard = layout.type === "boards" && hasOnePlace(rule, members.length);
    const mayGetStandIn = isOfOneBoard && !hasPassed && !isLast;
    const states = own.map((member): StageMember => {
      if (failed.has(member.name)) return { name: member.name, state: "failed" };
      if (mayGetStandIn && hasVanished(member))
        return { name: member.name, state: "lost", waitMsMin: standInDueMs(member) };
      return toStageMember(member, waitMs, snapshot);
    });
    // A stage that has only got the boards which the earlier ones could not use does not wait for them.
    const involved = states.filter(({ state }) => state !== "absent");
    const isLeftOver = (isLast || nodeSelector === undefined) && involved.length === 0;
    // No board is left that could stand in, or that the version could harm.
    const hasLostLast = isLast && layout.type === "boards" && involved.length === 1 && involved[0]?.state === "lost";
    const passedOver = own.filter(({ passesTurn, isAway }) => passesTurn && (isAway || rule.count !== undefined));
    all.push({
      entry: {
        name,
        members: [...taken],
        ...(passedOver.length > 0 && { passedOver: passedOver.map((member) => member.name) }),
        ...(isOfReplicas && { nodeSelector }),
      },
      members: states,
      waitMs,
      isLastWatch: isLast && waitMs > (rule.waitSeconds ?? 0) * 1000,
      lostMs: mayGetStandIn ? standInMs : terms.deadlineSeconds * 1000,
      // A stand-in does not make room for a failure.
      maxFailures: isOfOneBoard ? 0 : maxFailures,
      needsProof: isFirst || own.length === 0 || (!isLeftOver && !hasLostLast && own.some(({ isLeft }) => !isLeft)),
      isBarred: bar !== undefined,
      hasBegun: before !== undefined,
      hasPassed: hasPassed && !isLast,
      bar,
      hosts,
      pinned: pinned.map(({ metadata }) => metadata.name),
    });
  }
  return { all, free };
}

/** The last stage is watched until the deadline, because no automatic rollback happens after it has passed. */
function computeLastWaitSeconds({ waitSeconds = 0 }: RolloutStage, terms: RolloutSettings): number {
  return terms.goesBack ? Math.max(terms.deadlineSeconds, waitSeconds) : 0;
}

function findBar({ name, approval }: RolloutStage, { status, terms }: RolloutSnapshot): Wait | undefined {
  if (status.good === undefined) return undefined;
  if (terms.isPaused) return waits.paused;
  const token = `${status.version}.${status.attempt}/${name}`;
  return approval === true && terms.approved !== token ? waits.approval(name, token) : undefined;
}

/** Whether the member has gone away after its update had begun. */
function hasVanished(member: Member): boolean {
  return member.isAway && canTest(member) && hasStartedUpdating(member);
}

function toStageMember(member: Member, waitMs: number, { times, terms }: RolloutSnapshot): StageMember {
  const { name, pod, old, isAway, isLeft, passesTurn, holdsStage } = member;
  const {
    steadyMs: readyMs = 0,
    totalSteadyMs: totalReadyMs = 0,
    presenceMs = 0,
    unconfirmedMs: waitMsMin = 0,
  } = times.get(name) ?? {};
  if (passesTurn && !holdsStage) return { name, state: "absent" };
  if (!passesTurn && !canTest(member)) {
    // A broken board counts once its new pod has worked for the whole wait, and so is not merely between two crashes.
    const leftMs = Math.max(waitMs, repairedMs) - readyMs;
    if (isAway || pod === undefined || !isPodReady(pod)) return { name, state: "absent" };
    if (leftMs > 0) return { name, state: "absent", waitMsMin: leftMs };
  }
  if (!isAway) {
    if (pod !== undefined && isPodReady(pod)) return { name, state: "ready", readyMs, totalReadyMs, waitMsMin };
    return { name, state: isLeft && old === undefined ? "absent" : "pending" };
  }
  if (pod === undefined && (old === undefined || !isTerminating(old))) return { name, state: "absent" };
  const hadLasted = totalReadyMs > 0 && totalReadyMs >= waitMs;
  return { name, state: "lost", waitMsMin: hadLasted ? 0 : terms.deadlineSeconds * 1000 - presenceMs };
}

/** Messages about what a rollout waits for should rarely change, because each change causes a write. */
const waits = {
  paused: { message: "paused, until `bramble rollout resume`" },
  pods: { message: "the workload has no pods, so its new version cannot be tested" },
  pins: { message: "all boards are pinned, so the new version waits for `bramble rollout unpin`" },
  canary: (stage: string, boards: readonly string[]) => ({
    message: `the stage ${stage} cannot test the new version, because its boards are pinned (${formatBoardNames(boards)}); unpin one, or label another`,
    needsAttention: true,
  }),
  vanished: (subject: string, boards: readonly string[]) => ({
    message: `${subject} cannot test the new version, because its boards went offline with this version (${formatBoardNames(boards)}); bring one back, or undo the version, which may be the cause`,
    needsAttention: true,
  }),
  busy: (subject: string, boards: readonly string[]) => ({
    message: `${subject} waits for boards that say "not now": ${formatBoardNames(boards)}`,
  }),
  approval: (stage: string, approval: string) => ({
    message: `the stage ${stage} waits for \`bramble rollout approve\``,
    approval,
  }),
  lastWatch: (duration: string, isFirst: boolean) => ({
    message: isFirst
      ? `the first version runs, and counts as good after ${duration}`
      : `the new version runs, and is still undone if it fails in its first ${duration}`,
  }),
  policy: (name: string) => ({
    message: `the RolloutPolicy ${name} does not exist: create it, or correct the annotation bramble.io/rollout-policy`,
    needsAttention: true,
  }),
};

type WaitFacts = Pick<RolloutSnapshot, "status" | "terms" | "members" | "times" | "endlessWait" | "closedFor">;

/** Describes why a stage that has begun does not pass yet. The obstacle may name members or boards. */
function describeStageWait(
  { entry, waitMs, lostMs, isLastWatch }: WorkloadStage,
  obstacle: Obstacle,
  facts: WaitFacts,
): Wait {
  const { terms, times, endlessWait, closedFor } = facts;
  const subject = terms.stages === oneStage ? "the workload" : `the stage ${entry.name}`;
  const names = new Set(obstacle.members);
  const members = facts.members.filter(({ name }) => names.has(name));
  const away = members.length === 0 ? obstacle.members : boardOrMemberNames(members.filter(({ isAway }) => isAway));
  switch (obstacle.reason) {
    case "pending": {
      if (terms.isPaused && members.some(({ pod }) => pod === undefined)) return waits.paused;
      if (endlessWait !== undefined) {
        const isLate = ({ name }: Member) => (times.get(name)?.presenceMs ?? 0) >= lostMs;
        return { message: endlessWait, needsAttention: facts.members.filter(hasVanished).some(isLate) || undefined };
      }
      if (members.every(({ isBusy }) => isBusy)) return waits.busy(subject, boardOrMemberNames(members));
      const closed = members.map((member) => (member.pod === undefined ? closedFor(member) : undefined));
      return { message: `${subject} ${closed.includes(undefined) ? "is being updated" : `waits: ${closed[0]}`}` };
    }
    case "lost": {
      const limit = shortDuration(lostMs);
      const boards = formatBoardNames(away);
      return { message: `${subject} waits up to ${limit} for boards that went offline with this version: ${boards}` };
    }
    case "watched":
      if (isLastWatch) return waits.lastWatch(shortDuration(waitMs), facts.status.good === undefined);
      return {
        message: `${subject} waits until its pods have been Ready for ${waitMs > 0 ? shortDuration(waitMs) : "a moment"}`,
      };
    default: {
      const lost = members.filter((member) => hasVanished(member) && (member.pod ?? member.old) !== undefined);
      if (lost.length > 1) return waits.vanished(subject, boardOrMemberNames(lost));
      const unable = members.filter((member) => !member.isAway && !canTest(member));
      if (unable.length > 0) return describeUnableBoards(subject, unable, facts);
      const why =
        away.length > 0
          ? `its boards are away (${formatBoardNames(away)}); bring one back, or choose others`
          : "none of its boards runs this version; check the boards' labels against the policy and the template";
      return { message: `${subject} cannot test the new version, because ${why}`, needsAttention: true };
    }
  }
}

/** Describes a stage that has only boards which did not work before, or which cannot take their turn. */
function describeUnableBoards(subject: string, members: readonly Member[], { terms, times }: WaitFacts): Wait {
  const hasFailedAgain = (member: Member) =>
    findMemberFailure({ ...member, wasBroken: false }) !== undefined ||
    (times.get(member.name)?.lateMs ?? 0) >= terms.deadlineSeconds * 1000;
  const boards = formatBoardNames(boardOrMemberNames(members));
  if (members.some((member) => !member.passesTurn && !hasFailedAgain(member)))
    return { message: `${subject} waits until the version works on a board that did not work before: ${boards}` };
  const why = `its boards did not work before or cannot take the version (${boards}); repair one, or choose others`;
  return { message: `${subject} cannot test the new version, because ${why}`, needsAttention: true };
}

function describeMissingStage(members: readonly Member[]): Wait {
  const message = `no stage of the policy has ${formatBoardNames(boardOrMemberNames(members))}: label them, or add a last stage with only a name`;
  return { message, needsAttention: true };
}

function boardOrMemberNames(members: readonly Member[]): readonly string[] {
  return [...new Set(members.map(({ name, node }) => node?.metadata.name ?? name))];
}
