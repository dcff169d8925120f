/** Takes an upgrade through the stages of its policy, and finds those whose boards may get the release now. Pure. */
import type { RolloutStage } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { stageWaitSeconds } from "#capabilities/rollouts/contract/stages/stages.ts";
import { type Obstacle, type StageMember, walkStages } from "#capabilities/rollouts/contract/stages/walk-stages.ts";
import { type FleetState, findVoter, formatNames, nodeReadiness } from "../contract/fleet-state.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import type { UpgradeStage } from "../contract/upgrade-status.ts";
import { isNewRound, isPending, type ObservedBoard } from "./observe-board.ts";

export interface StageFacts {
  readonly upgrade: Upgrade;
  readonly boards: readonly ObservedBoard[];
  /** The policy's stages; empty without a policy. */
  readonly rules: readonly RolloutStage[];
  stateMs(board: string): number;
}

export interface OpenStages {
  readonly stages: UpgradeStage[];
  /** The names of the stages that have not begun. */
  readonly closed: ReadonlySet<string | undefined>;
  /** The reason why the current stage is waiting; absent while its boards are simply still upgrading. */
  readonly wait?: string | undefined;
  readonly approval?: string | undefined;
  /** Whether all boards of the current stage have left the fleet. */
  readonly isDeserted?: boolean;
}

export function findOpenStages(facts: StageFacts, fleet: FleetState): OpenStages {
  const { upgrade, boards, rules } = facts;
  const { approved = [], skip = [] } = upgrade.spec;
  const all = (upgrade.status.stages ?? []).flatMap(({ name, passed = false }, index) => {
    const own = boards.filter(({ stage }) => stage === name);
    // With `resume`, a person gives up the stages whose boards have left the fleet.
    if (own.length === 0 && isNewRound(upgrade)) return [];
    const testers = own.filter((board) => !skip.includes(board.name) && !findVoter(fleet, board.name));
    // A board is also skipped if the release is not for it. Only the first stage needs proof even then.
    const hasTester = testers.some(({ state }) => index === 0 || state !== "Skipped");
    const rule = rules.find((each) => each.name === name) ?? { name };
    return {
      name,
      members: testers.map((board) => toStageMember(board, facts, fleet)),
      waitMs: rules.length === 0 ? 0 : stageWaitSeconds(rule) * 1_000,
      needsProof: rules.length > 0 && (hasTester || own.length === 0),
      isBarred: rule.approval === true && !passed && !approved.includes(name),
      hasBegun: passed || own.some(({ state }) => ["Staging", "Switching", "Done"].includes(state)),
      hasPassed: passed,
    };
  });
  const { passed, current } = walkStages(all);
  const open = all.slice(passed.length).map(({ name }) => ({ name }));
  const stages = [...passed.map(({ name }) => ({ name, passed: true })), ...open];
  if (current === undefined) return { stages, closed: new Set() };
  const { name, isBarred } = current.stage;
  const wait = describeObstacle(current);
  return {
    stages,
    closed: new Set(open.slice(isBarred ? 0 : 1).map((stage) => stage.name)),
    wait: wait && `the stage ${name} ${wait}`,
    approval: isBarred ? name : undefined,
    isDeserted: current.reason === "unproved" && current.members.length === 0,
  };
}

function toStageMember(board: ObservedBoard, { stateMs }: StageFacts, fleet: FleetState): StageMember {
  const { name, state, answer, node } = board;
  if (state !== "Done") return { name, state: isPending(board) && !board.isBusy ? "pending" : "absent" };
  if (nodeReadiness(node) !== "ready") return { name, state: "lost" };
  const readyMs = Math.min(fleet.presenceMs(name), stateMs(name));
  // A board that has not answered its current order may have gone back.
  return { name, state: "ready", readyMs, waitMsMin: answer === "done" ? 0 : Number.POSITIVE_INFINITY };
}

function describeObstacle({ reason, members }: Obstacle): string | undefined {
  if (reason === "barred") return "waits for: bramble upgrade approve";
  if (reason === "watched") return `is being watched: ${formatNames(members)}`;
  if (reason !== "unproved") return undefined;
  return members.length === 0
    ? "cannot test the release, because its boards have left the fleet: start the upgrade again to choose others, or resume it without this stage"
    : `has no board that tests the release: bring back ${formatNames(members)}, or run ${skipCommand(members)}`;
}

/**
 * Lists upgraded boards that are not Ready, perhaps because of the release. Empty once all stages have passed and the
 * voters are upgraded: only boards that were offline remain then, and one lost board need not block them.
 */
export function unreadyUpgradedBoards({ upgrade, boards }: StageFacts, fleet: FleetState): readonly string[] {
  const { spec, status } = upgrade;
  const isVoterPending = boards.some((board) => isPending(board) && findVoter(fleet, board.name) !== undefined);
  if (!isVoterPending && status.stages?.every(({ passed }) => passed)) return [];
  return boards
    .filter(
      ({ name, state, node }) => state === "Done" && nodeReadiness(node) !== "ready" && !spec.skip?.includes(name),
    )
    .map(({ name }) => name);
}

export function skipCommand(boards: readonly string[]): string {
  return `bramble upgrade resume --skip ${boards.join(",")}`;
}
