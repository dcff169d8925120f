/** Decides each board's next step: which boards fetch the release, which stage it, and which restart. Pure. */

import type { ClosedFor } from "#capabilities/rollouts/contract/stages/switch-hours.ts";
import {
  decideRestartTurn,
  type FleetState,
  findVoter,
  formatNames,
  nodeReadiness,
  restartRank,
} from "../contract/fleet-state.ts";
import type { UpgradeStep } from "../contract/orders.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import { isPending, isSwitching, type ObservedBoard } from "./observe-board.ts";
import type { OpenStages } from "./upgrade-stages.ts";

export interface TurnFacts {
  readonly spec: Upgrade["spec"];
  readonly boards: readonly ObservedBoard[];
  readonly open: OpenStages;
  readonly closedForSwitching: ClosedFor;
  /** Undefined if the policy has no hours for fetching. */
  readonly closedForFetching: ClosedFor | undefined;
  /** A board that is rebooting. */
  readonly rebooting: string | undefined;
}

export interface Turns {
  /** The next step by board. Boards without an entry stay where they are. */
  readonly steps: ReadonlyMap<string, UpgradeStep>;
  readonly handOverTo: string | undefined;
  readonly message: string;
  readonly isBetweenTurns?: true;
}

/** The fraction of non-voters that restart together. Smaller for a system upgrade, which stops their pods. */
const shareAtOnce = { program: 1 / 4, system: 1 / 10 };

/** The step for a board that must not advance. The board keeps a file that it has fetched. */
export function stepWhileWaiting({ step, state, answer }: ObservedBoard): UpgradeStep {
  if (step === undefined || step === "check") return "check";
  return state === "Fetching" && answer === "fetching" ? "check" : "fetch";
}

export function planTurns(facts: TurnFacts, fleet: FleetState): Turns {
  const { spec, boards, closedForSwitching } = facts;
  const due = dueBoards(facts, fleet);
  const steps = new Map<string, UpgradeStep>();
  const waits: string[] = [];
  for (const board of boardsToStartFetching(facts, due)) {
    const closed = facts.closedForFetching?.(board.node);
    if (closed === undefined) steps.set(board.name, "fetch");
    else if (due.includes(board) && board.step === "check") waits.push(`${board.name}: ${closed}`);
  }
  const isDone = (name: string) => boards.some((board) => board.name === name && board.state === "Done");
  const taken = boards.filter(isSwitching);
  let handOverTo: string | undefined;
  for (const board of due.filter((each) => isReadyToStage(each, spec))) {
    const { name, node, answer, step } = board;
    if (!taken.includes(board) && !mayRestartTogether(board, taken, facts, fleet)) continue;
    const turn = decideRestartTurn(name, fleet, isDone);
    const reboot = facts.rebooting && `it waits for the reboot of ${facts.rebooting}`;
    const wait = closedForSwitching(node) ?? (turn.type === "wait" ? turn.why : reboot);
    if (wait !== undefined) {
      waits.push(`${name}: ${wait}`);
      continue;
    }
    if (!taken.includes(board)) taken.push(board);
    const isStaged = step === "start" || answer === "staged";
    if (isStaged && turn.type === "handOver") handOverTo = turn.to;
    // If a board's start was cancelled, wait for its answer before ordering another start.
    if (!isSwitching(board) || step === "start") steps.set(name, isStaged && turn.type === "go" ? "start" : "stage");
  }
  const wait = [waits[0] ?? facts.open.wait, describeBusyBoards(boards)].filter(Boolean).join("; ") || undefined;
  const isBetweenTurns = taken.length > 0 || wait === undefined;
  return { steps, handOverTo, message: describeTurn(taken, due, wait), ...(isBetweenTurns && { isBetweenTurns }) };
}

function describeBusyBoards(boards: readonly ObservedBoard[]): string | undefined {
  const names = boards.filter(({ isBusy }) => isBusy).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `a container says "not now" on ${formatNames(names)}: wait, or run bramble upgrade resume --even-if-busy`;
}

/** Returns the boards that may upgrade now, in order. Boards that have already begun come first. */
function dueBoards({ spec, boards, open }: TurnFacts, fleet: FleetState): readonly ObservedBoard[] {
  const pending = boards.filter((board) => isPending(board) && !board.isBusy);
  const plain = pending.filter(({ name, stage }) => !findVoter(fleet, name) && (spec.back || !open.closed.has(stage)));
  const havePassed = spec.back || open.stages.every(({ passed }) => passed);
  const voters = pending
    .filter(({ name }) => findVoter(fleet, name))
    .toSorted((one, other) => restartRank(one.name, fleet) - restartRank(other.name, fleet));
  const [nextVoter] = havePassed && plain.length === 0 ? voters : [];
  const hasBegun = (board: ObservedBoard) => Number(isSwitching(board) || board.step === "stage");
  return [...new Set([...voters.filter(isSwitching), ...plain, nextVoter ?? []].flat())].sort(
    (one, other) => hasBegun(other) - hasBegun(one),
  );
}

/** Chooses the boards that download now: one until it has upgraded, then all. With fetch hours, all at once. */
function boardsToStartFetching(
  { spec, boards, closedForFetching, closedForSwitching }: TurnFacts,
  due: readonly ObservedBoard[],
) {
  if (spec.back) return [];
  if (closedForFetching !== undefined || boards.some(isUpgradedAndReady)) return boards.filter(isPending);
  const first = due.find(({ node }) => closedForSwitching(node) === undefined) ?? due[0];
  return first === undefined ? [] : [first];
}

function isUpgradedAndReady({ state, node }: ObservedBoard): boolean {
  return state === "Done" && nodeReadiness(node) === "ready";
}

function isReadyToStage({ step, answer, state }: ObservedBoard, { back }: Upgrade["spec"]): boolean {
  if (state === "Switching" || state === "Staging" || step === "stage") return true;
  return answer === (back ? "staged" : "fetched");
}

/**
 * Whether the board may restart together with those in `taken`. A voter restarts alone, and so does the first board
 * that installs each release file.
 */
function mayRestartTogether(
  board: ObservedBoard,
  taken: readonly ObservedBoard[],
  facts: TurnFacts,
  fleet: FleetState,
) {
  const { boards, spec } = facts;
  if (taken.length === 0) return true;
  const mustRestartAlone = ({ name, file }: ObservedBoard) =>
    findVoter(fleet, name) !== undefined || !boards.some((other) => other.file === file && isUpgradedAndReady(other));
  const plain = boards.filter(({ name, state }) => state !== "Skipped" && !findVoter(fleet, name));
  return (
    ![board, ...taken].some(mustRestartAlone) && taken.length < Math.floor(plain.length * shareAtOnce[spec.target])
  );
}

function describeTurn(
  taken: readonly ObservedBoard[],
  due: readonly ObservedBoard[],
  wait: string | undefined,
): string {
  const names = (boards: readonly ObservedBoard[]) => formatNames(boards.map(({ name }) => name));
  if (taken.length > 0) return `it is the turn of ${names(taken)}`;
  return wait ?? (due.length > 0 ? `waiting for ${names(due)}` : "waiting for the voters");
}
