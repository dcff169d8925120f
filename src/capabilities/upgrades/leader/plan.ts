/** Computes an Upgrade's next status, from which the boards' orders are derived. Pure. */

import { createHoursCheck } from "#capabilities/rollouts/contract/stages/switch-hours.ts";
import { oneStage } from "#capabilities/rollouts/contract/stages/terms.ts";
import {
  type FleetState,
  formatNames,
  missingPolicyText,
  nodeReadiness,
  unhealthyVoters,
} from "../contract/fleet-state.ts";
import { checkName, type UpgradeStep } from "../contract/orders.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import { isBoardWatched, type UpgradeBoard, type UpgradeStatus } from "../contract/upgrade-status.ts";
import { assignStages } from "./line-up.ts";
import { hasFailed, isNewRound, isPending, isSwitching, type ObservedBoard, observeBoard } from "./observe-board.ts";
import { needsUpgrade } from "./outdated-boards.ts";
import { replaceTester } from "./replace-tester.ts";
import { planTurns, stepWhileWaiting, type Turns } from "./take-turns.ts";
import { findOpenStages, type OpenStages, skipCommand, unreadyUpgradedBoards } from "./upgrade-stages.ts";

export interface UpgradeFacts {
  /** Returns how long this leader has seen the board in its current state. */
  stateMs(board: string): number;
  /** How long this leader has seen the current attempt. */
  readonly attemptMs: number;
  /** A board that is rebooting. */
  readonly rebooting: string | undefined;
}

export interface UpgradePlan {
  readonly status: UpgradeStatus;
  /** The voter that must take over as leader, so that this one can restart. */
  readonly handOverTo: string | undefined;
}

type Progress = Pick<UpgradeStatus, "phase" | "message" | "approval" | "stages"> & Partial<Omit<Turns, "message">>;

const checkMsMax = 30_000;
/** How long an upgraded board may be not Ready before the upgrade stops. Other boards wait during this time. */
const lostMsMax = 300_000;

export function planUpgrade(upgrade: Upgrade, fleet: FleetState, facts: UpgradeFacts): UpgradePlan {
  const { metadata, spec, status } = upgrade;
  const policy = spec.policy === undefined ? undefined : fleet.policy(spec.policy);
  const observedGeneration = metadata.generation;
  if (status.boards === undefined && spec.policy !== undefined && policy === undefined) {
    const message = missingPolicyText(spec.policy);
    return { status: { phase: "Refused", message, observedGeneration }, handOverTo: undefined };
  }
  const { stages = [], boards: before = [] } =
    status.boards === undefined
      ? assignStages(policy?.spec.stages?.length ? policy.spec.stages : oneStage, fleet, spec.skip)
      : status;
  const returning = Array.from(fleet.nodes.values())
    .filter((node) => needsUpgrade(node, upgrade) && !before.some(({ name }) => name === node.metadata.name))
    .map(({ metadata: { name } }): UpgradeBoard => ({ name, state: "Checking", order: 0 }));
  const observed = [...before, ...returning].flatMap((board) => {
    const node = fleet.nodes.get(board.name);
    return node === undefined ? [] : [observeBoard(upgrade, board, node, facts.stateMs(board.name))];
  });
  const boards = replaceTester(observed, stages, policy?.spec.stages ?? []);
  const begun = { ...upgrade, status: { ...status, stages } };
  const { steps, handOverTo, ...course } =
    planCheckPhase(begun, boards, fleet, facts) ?? planRolloutPhase(begun, boards, fleet, facts);
  const next = { observedGeneration, attempt: spec.attempt, ...(spec.back && { back: true }), stages, ...course };
  const ordered = boards.map((board) =>
    assignStep(board, steps?.get(board.name), upgrade, isBoardWatched(next, board.stage)),
  );
  return { status: { ...next, boards: ordered }, handOverTo };
}

/**
 * Returns the status of the check phase; undefined if the upgrade may run. A refusal is final, so that the upgrade does
 * not start unexpectedly later.
 */
function planCheckPhase(
  upgrade: Upgrade,
  boards: readonly ObservedBoard[],
  fleet: FleetState,
  facts: UpgradeFacts,
): Progress | undefined {
  const { phase = "Checking", message } = upgrade.status;
  const onlyChecks = upgrade.metadata.name === checkName;
  if (!onlyChecks && (upgrade.spec.back || (phase !== "Checking" && phase !== "Refused"))) return undefined;
  if (phase !== "Checking" && !isNewRound(upgrade)) return { phase, message };
  const obstacle = findStartObstacle(boards, fleet, !isNewRound(upgrade) && facts.attemptMs >= checkMsMax);
  if (obstacle !== undefined || !onlyChecks) return obstacle;
  return { phase: "Complete", message: ["the checks have passed", ...manualUpgradeText(fleet)].join("; ") };
}

/** Returns why the upgrade cannot start. Until `isLate` is true, waits for problems that may be temporary. */
function findStartObstacle(boards: readonly ObservedBoard[], fleet: FleetState, isLate: boolean): Progress | undefined {
  const refused = (message: string): Progress => ({ phase: "Refused", message });
  const silent = formatNames(
    boards.filter((board) => board.state === "Checking" || isSwitching(board)).map(({ name }) => name),
  );
  if (silent !== "" && !isLate) return { phase: "Checking", message: `asking ${silent}` };
  const refusing = boards.filter(({ state }) => state === "Refused");
  if (refusing.length > 0) return refused(describeCauses(refusing));
  const onTrial = formatNames(boards.filter(({ answer }) => answer === "trying").map(({ name }) => name));
  if (onTrial !== "") return refused(`an earlier upgrade is still on trial on ${onTrial}: try again in a few minutes`);
  if (silent !== "") return refused(`no answer from ${silent}: see bramble status on each, or skip them`);
  const unwell = unhealthyVoters(fleet);
  if (unwell.length === 0) return undefined;
  const message = `all voters must be Ready and caught up, but these are not: ${formatNames(unwell)}: see bramble voters list`;
  const mayCatchUp = !isLate && unwell.every((voter) => nodeReadiness(fleet.nodes.get(voter)) === "ready");
  return mayCatchUp ? { phase: "Checking", message } : refused(message);
}

function planRolloutPhase(
  upgrade: Upgrade,
  boards: readonly ObservedBoard[],
  fleet: FleetState,
  facts: UpgradeFacts,
): Progress {
  const { spec, status } = upgrade;
  const failed = boards.filter(hasFailed);
  if (failed.length > 0) return { phase: "Stopped", message: describeCauses(failed) };
  const policy = spec.policy === undefined ? undefined : fleet.policy(spec.policy)?.spec;
  const stageFacts = { upgrade, boards, rules: policy?.stages ?? [], stateMs: facts.stateMs };
  const lost = spec.back ? [] : unreadyUpgradedBoards(stageFacts, fleet);
  if (lost.length > 0) return planHaltForLostBoards(lost, upgrade, fleet);
  const missingPolicy = spec.back || policy !== undefined ? undefined : spec.policy;
  // Without its policy, the waits of a stage are unknown, so no stage passes.
  const wait =
    missingPolicy && status.stages?.some(({ passed }) => !passed) ? missingPolicyText(missingPolicy) : undefined;
  const open: OpenStages =
    spec.back || missingPolicy
      ? { stages: status.stages ?? [], closed: new Set(), wait }
      : findOpenStages(stageFacts, fleet);
  const { stages, approval } = open;
  if (open.isDeserted) return { phase: "Stopped", stages, message: open.wait };
  if (!boards.some(isPending) && open.wait === undefined)
    return {
      phase: spec.back ? "Undone" : "Complete",
      stages,
      message: [...summarizeUpgrade(boards, spec), ...manualUpgradeText(fleet)].join("; "),
    };
  if (spec.paused)
    return { phase: "Paused", stages, message: "no more boards are upgraded until you run bramble upgrade resume" };
  const phase = spec.back ? "GoingBack" : "Running";
  if (missingPolicy) return { phase, message: missingPolicyText(missingPolicy) };
  // A rollback ignores the rollout hours.
  const hours = spec.back ? undefined : policy?.hours;
  const closedFor = (purpose: "fetch" | "switch") => createHoursCheck(hours, fleet.timeMs, purpose);
  const closedForFetching = hours?.fetch?.length ? closedFor("fetch") : undefined;
  const turnFacts = { ...facts, spec, boards, open, closedForSwitching: closedFor("switch"), closedForFetching };
  return { phase, stages, ...planTurns(turnFacts, fleet), ...(approval && { approval }) };
}

/** Halts the upgrade because upgraded boards are not Ready. `Stopped` persists when a new leader resets the timers. */
function planHaltForLostBoards(
  lost: readonly string[],
  { spec, status }: Pick<Upgrade, "spec" | "status">,
  fleet: FleetState,
): Progress {
  const cause = `${formatNames(lost)}: not Ready any more after the switch to ${spec.version}`;
  const isOverdue = status.phase === "Stopped" || lost.some((name) => fleet.presenceMs(name) >= lostMsMax);
  if (!isOverdue) return { phase: spec.paused ? "Paused" : "Running", message: `${cause}; the other boards wait` };
  return { phase: "Stopped", message: `${cause}. If the release is not the cause, run ${skipCommand(lost)}` };
}

/** A board that is done keeps an order while it `isWatched`, so that it goes back after late crashes and reports that. */
function assignStep(
  observed: ObservedBoard,
  given: UpgradeStep | undefined,
  upgrade: Upgrade,
  isWatched: boolean,
): UpgradeBoard {
  const { node: _node, answer: _answer, isBusy: _isBusy, step: before, ...board } = observed;
  const isDone = board.state === "Done";
  if (board.state === "Skipped" || (isDone && !isWatched)) return board;
  const step = given ?? (upgrade.spec.back || isDone ? "check" : stepWhileWaiting(observed));
  const order = board.order + Number(step !== before || isNewRound(upgrade));
  return { ...board, step, order, ...(step === "start" && { state: "Switching" }) };
}

function describeCauses(boards: readonly UpgradeBoard[]): string {
  const [first] = boards;
  const alike = boards.filter(({ message }) => message === first?.message);
  const others = boards.length - alike.length;
  const more = others === 0 ? "" : `; bramble upgrade status has the causes of ${others} more`;
  return `${formatNames(alike.map(({ name }) => name))}: ${first?.message}${more}`;
}

function summarizeUpgrade(boards: readonly UpgradeBoard[], { version, back }: Upgrade["spec"]): readonly string[] {
  const listBoardsInState = (state: UpgradeBoard["state"], what: string) => {
    const names = boards.filter((board) => board.state === state).map(({ name }) => name);
    return names.length === 0 ? [] : [`${what}: ${formatNames(names)}`];
  };
  const done = boards.filter(({ state }) => state === "Done").length;
  return [
    `${done} of ${boards.length} boards ${back ? "are without" : "run"} ${version}`,
    ...listBoardsInState("Away", "to follow when they return"),
    ...listBoardsInState("Refused", "to follow when they can"),
    ...listBoardsInState("Skipped", "skipped"),
  ];
}

function manualUpgradeText({ voters, nodes }: FleetState): readonly string[] {
  const names = voters.map(({ node }) => node).filter((node) => !nodes.has(node));
  return names.length === 0 ? [] : [`voters without pods get a release by hand: ${formatNames(names)}`];
}
