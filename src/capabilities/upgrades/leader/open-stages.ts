/** Finds the stages whose boards may get the release now. Pure. */
import type { RolloutStage } from "../../rollouts/contract/rollout-policy.ts";
import { stageWaitSeconds } from "../../rollouts/contract/stages/stages.ts";
import type { UpgradeStage } from "../contract/upgrade-status.ts";
import { type FleetState, findVoter, formatNames, nodeReadiness } from "./fleet-state.ts";
import { hasFailed, type ObservedBoard } from "./observe-board.ts";

export interface StageFacts {
  readonly stages: readonly UpgradeStage[];
  readonly boards: readonly ObservedBoard[];
  /** The policy's stages; empty without a policy. */
  readonly rules: readonly RolloutStage[];
  readonly approved: readonly string[];
  /** The boards that the user has excluded. */
  readonly skip: readonly string[];
  stateMs(board: string): number;
}

export interface OpenStages {
  readonly stages: readonly UpgradeStage[];
  /** The names of the stages that have not begun. */
  readonly closed: ReadonlySet<string | undefined>;
  /** The reason why the current stage is waiting; absent while its boards are simply still upgrading. */
  readonly wait?: string;
  readonly approval?: string;
}

/** Whether the board is connected and still needs the release. Offline or refusing boards upgrade later. */
export function isPending({ state }: ObservedBoard): boolean {
  return ["Checking", "Waiting", "Fetching", "Staging", "Switching"].includes(state);
}

/**
 * Lists upgraded boards that are not Ready, perhaps because of the release. Empty once all stages have passed and the
 * voters are upgraded: only boards that were offline remain then, and one lost board need not block them.
 */
export function unreadyUpgradedBoards({ stages, boards, skip }: StageFacts, fleet: FleetState): readonly string[] {
  const isVoterPending = boards.some((board) => isPending(board) && findVoter(fleet, board.name) !== undefined);
  if (!isVoterPending && stages.every(({ passed }) => passed)) return [];
  return boards
    .filter(({ name, state, node }) => state === "Done" && nodeReadiness(node) !== "ready" && !skip.includes(name))
    .map(({ name }) => name);
}

/**
 * Finds the stages that have started. A stage with a wait passes once one of its boards has stayed Ready that long, or
 * if all its boards are skipped.
 */
export function findOpenStages(facts: StageFacts, fleet: FleetState): OpenStages {
  const stages = [...facts.stages];
  const stageNamesFrom = (index: number) => new Set(stages.slice(index).map(({ name }) => name));
  for (const [index, { name, passed }] of stages.entries()) {
    if (passed) continue;
    const rule = facts.rules.find((each) => each.name === name);
    if (rule?.approval && !facts.approved.includes(name)) {
      const wait = `the stage ${name} waits for: bramble upgrade approve`;
      return { stages, closed: stageNamesFrom(index), wait, approval: name };
    }
    const closed = stageNamesFrom(index + 1);
    const members = facts.boards.filter((board) => board.stage === name && !findVoter(fleet, board.name));
    if (members.some((board) => isPending(board) || hasFailed(board))) return { stages, closed };
    const waitMs = rule === undefined ? 0 : stageWaitSeconds(rule) * 1_000;
    const wait = whyStageWaits(members, waitMs, facts, fleet);
    if (wait !== undefined) return { stages, closed, wait: `the stage ${name} ${wait}` };
    stages[index] = { name, passed: true };
  }
  return { stages, closed: new Set() };
}

function whyStageWaits(
  members: readonly ObservedBoard[],
  waitMs: number,
  facts: StageFacts,
  fleet: FleetState,
): string | undefined {
  const names = (boards: readonly ObservedBoard[]) => formatNames(boards.map(({ name }) => name));
  const running = members.filter(({ state, node }) => state === "Done" && nodeReadiness(node) === "ready");
  const watched = running.filter(({ name }) => Math.min(fleet.presenceMs(name), facts.stateMs(name)) < waitMs);
  if (watched.length > 0) return `is being watched: ${names(watched)}`;
  const awaited = members.filter(({ name, state }) => state !== "Skipped" && !facts.skip.includes(name));
  if (waitMs === 0 || running.length > 0 || awaited.length === 0) return undefined;
  return `has no board that tests the release: bring back ${names(awaited)}, or run ${skipCommand(awaited.map(({ name }) => name))}`;
}

export function skipCommand(boards: readonly string[]): string {
  return `bramble upgrade resume --skip ${boards.join(",")}`;
}
