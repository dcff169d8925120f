/** Finds the stages whose boards may have the release by now. Pure. */
import type { RolloutStage } from "../../api/kinds/bramble/rollout-policy.ts";
import type { UpgradeStage } from "../../api/kinds/bramble/upgrade-status.ts";
import { waitSecondsOf } from "../rollout/stages.ts";
import { type FleetState, namesText, presenceOf, voterOn } from "./fleet-state.ts";
import { hasFailed, type ObservedBoard } from "./observe-board.ts";

export interface StageFacts {
  readonly stages: readonly UpgradeStage[];
  readonly boards: readonly ObservedBoard[];
  /** Those of the policy; none without one. */
  readonly rules: readonly RolloutStage[];
  readonly approved: readonly string[];
  stateMs(board: string): number;
}

export interface OpenStages {
  readonly stages: readonly UpgradeStage[];
  /** Of stages that have not begun. */
  readonly closed: ReadonlySet<string | undefined>;
  /** Why the current stage has not passed, if it is not for boards that still need the release. */
  readonly wait?: string;
  readonly approval?: string;
}

/** A board that goes away with the new release may be its victim. Its stage waits so long for it. */
const suspectMs = 300_000;

/** The board is there, and has the release ahead of it. Boards that are away or refuse follow later. */
export function isPending({ state }: ObservedBoard): boolean {
  return ["Checking", "Waiting", "Fetching", "Staging", "Switching"].includes(state);
}

export function openStages(facts: StageFacts, fleet: FleetState): OpenStages {
  const stages = [...facts.stages];
  const closedFrom = (index: number) => new Set(stages.slice(index).map(({ name }) => name));
  for (const [index, { name, passed }] of stages.entries()) {
    if (passed) continue;
    const rule = facts.rules.find((each) => each.name === name);
    if (rule?.approval && !facts.approved.includes(name)) {
      const wait = `the stage ${name} waits for: bramble upgrade approve`;
      return { stages, closed: closedFrom(index), wait, approval: name };
    }
    const closed = closedFrom(index + 1);
    const members = facts.boards.filter((board) => board.stage === name && !voterOn(fleet, board.name));
    if (members.some((board) => isPending(board) || hasFailed(board))) return { stages, closed };
    const waitMs = rule === undefined ? 0 : waitSecondsOf(rule) * 1_000;
    const watched = members.filter(({ name, state, node }) => {
      if (state !== "Done") return false;
      if (presenceOf(node) !== "ready") return fleet.presenceMs(name) < suspectMs;
      return Math.min(fleet.presenceMs(name), facts.stateMs(name)) < waitMs;
    });
    const names = namesText(watched.map((board) => board.name));
    if (watched.length > 0) return { stages, closed, wait: `the stage ${name} is being watched: ${names}` };
    stages[index] = { name, passed: true };
  }
  return { stages, closed: new Set() };
}
