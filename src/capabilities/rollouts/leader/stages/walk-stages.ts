/** Goes through the stages up to the first that has not passed. Pure. */
import type { RolloutStage } from "../../contract/rollout-policy.ts";
import type { RolloutStatus, StageStatus } from "../../contract/rollout-state.ts";
import type { Member } from "../../contract/stages/member.ts";
import type { Times } from "../../contract/stages/member-times.ts";
import {
  chooseStageMembers,
  chooseStageReplicas,
  measureStageProgress,
  nodesMatchingStage,
  stageWaitSeconds,
  toleratesFailures,
} from "../../contract/stages/stages.ts";
import { oneStage, type RolloutSettings } from "../../contract/stages/terms.ts";
import {
  boardOrMemberNames,
  describeMissingStage,
  describeStageWait,
  describeUntestedVersion,
  type Wait,
  waits,
} from "./waits.ts";
import type { Layout } from "./workload.ts";

export interface RolloutSnapshot {
  /** The rollout's status, whose `version` is the workload's current version. */
  readonly status: RolloutStatus;
  readonly revision: number | undefined;
  readonly terms: RolloutSettings;
  readonly members: readonly Member[];
  readonly times: ReadonlyMap<string, Times>;
  readonly layout: Layout;
  /** Why the member's old pod must not be replaced at this hour. */
  closedFor(member: Member): string | undefined;
}

type Outcome =
  | { readonly type: "passed" }
  | { readonly type: "failed"; readonly failed: ReadonlySet<string> }
  | { readonly type: "waits"; readonly wait: Wait; readonly recheckMs?: number | undefined };

export type Walk = Outcome & { readonly stages: StageStatus[] };

/** Evaluates the stages in order. `failed` names the members on which the version has failed. */
export function evaluateStages(snapshot: RolloutSnapshot, failed: ReadonlySet<string>): Walk {
  const { status, terms, members, layout } = snapshot;
  const begun = new Map(status.stages?.map((stage) => [stage.name, stage]));
  const standstill = haltReason(snapshot);
  if (standstill !== undefined) return { type: "waits", stages: status.stages ?? [], wait: standstill };
  const stages: StageStatus[] = [];
  let free = members;
  for (const stage of terms.stages) {
    const { name, nodeSelector } = stage;
    const before = begun.get(name);
    const isFirst = stages.length === 0;
    const choice = {
      free,
      total: members.length,
      chosen: new Set(before?.members),
      hasPassed: before?.passed === true,
    };
    const own =
      layout.type === "replicas" ? chooseStageReplicas(stage, choice, layout.hosts) : chooseStageMembers(stage, choice);
    const hosts =
      layout.type === "replicas" ? nodesMatchingStage(stage, layout.hosts).map(({ metadata }) => metadata.name) : [];
    if (own.length === 0 && isFirst && hosts.length > 0)
      return { type: "waits", stages, wait: describeUntestedVersion(describeStage(stage, terms), hosts) };
    if (own.length === 0 && (!isFirst || layout.type !== "boards")) continue;
    const wait = before === undefined ? reasonNotToStartStage(stage, snapshot) : undefined;
    if (wait !== undefined) return { type: "waits", stages, wait };
    const taken = new Set(own.map((member) => member.name));
    free = free.filter((member) => !taken.has(member.name));
    const entry = { name, members: [...taken], ...(layout.type === "replicas" && { nodeSelector }) };
    const working = own.filter((member) => !failed.has(member.name));
    if (!toleratesFailures(stage, own.length - working.length, own.length))
      return { type: "failed", stages: [...stages, entry], failed: taken };
    const isLast = free.length === 0;
    const outcome =
      choice.hasPassed && !isLast ? undefined : reasonNotToPassStage(stage, working, { isFirst, isLast }, snapshot);
    if (outcome !== undefined) return { ...outcome, stages: [...stages, entry] };
    stages.push({ ...entry, passed: true });
  }
  return free.length === 0 ? { type: "passed", stages } : { type: "waits", stages, wait: describeMissingStage(free) };
}

function haltReason({ status, terms, members }: RolloutSnapshot): Wait | undefined {
  if (terms.missingPolicy !== undefined && status.good !== undefined) return waits.policy(terms.missingPolicy);
  return members.length === 0 ? waits.pods : undefined;
}

function reasonNotToStartStage({ name, approval }: RolloutStage, { status, terms }: RolloutSnapshot): Wait | undefined {
  if (status.good === undefined) return undefined;
  if (terms.isPaused) return waits.paused;
  const token = `${status.version}.${status.attempt}/${name}`;
  return approval === true && terms.approved !== token ? waits.approval(name, token) : undefined;
}

/** Returns why the stage has not passed yet; undefined if it passes now. */
function reasonNotToPassStage(
  stage: RolloutStage,
  members: readonly Member[],
  { isFirst, isLast }: { readonly isFirst: boolean; readonly isLast: boolean },
  snapshot: RolloutSnapshot,
): Outcome | undefined {
  const { terms, times } = snapshot;
  // Observe the last stage until the deadline, because no automatic rollback happens after it has passed.
  const lastSeconds = terms.goesBack ? Math.max(terms.deadlineSeconds, stage.waitSeconds ?? 0) : 0;
  const seconds = isLast ? lastSeconds : stageWaitSeconds(stage);
  const progress = measureStageProgress({
    members,
    times,
    steadyMs: seconds * 1000,
    deadlineMs: terms.deadlineSeconds * 1000,
  });
  const subject = describeStage(stage, terms);
  const away = boardOrMemberNames(members.filter(({ isAway }) => isAway));
  const wait =
    describeStageWait(subject, progress, seconds, snapshot) ??
    (isFirst && progress.proved === 0 ? describeUntestedVersion(subject, away) : undefined);
  return wait && { type: "waits", wait, recheckMs: progress.recheckMs };
}

function describeStage({ name }: RolloutStage, { stages }: RolloutSettings): string {
  return stages === oneStage ? "the workload" : `the stage ${name}`;
}
