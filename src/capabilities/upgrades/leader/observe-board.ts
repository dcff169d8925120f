/** Computes a board's upgrade state from its previous state, its presence and its answer. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { isOutdated } from "#api/rules/outdated-board.ts";
import { type UpgradeAnswer, upgradeReportOf } from "../contract/board-report.ts";
import { nodeReadiness } from "../contract/fleet-state.ts";
import { orderId, type UpgradeTarget } from "../contract/orders.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import type { UpgradeBoard } from "../contract/upgrade-status.ts";
import { needsUpgrade, whyOrdersUnsupported } from "./outdated-boards.ts";

export interface ObservedBoard extends UpgradeBoard {
  readonly node: Node;
  /** The board's answer to its current order. */
  readonly answer: UpgradeAnswer["state"] | undefined;
  /** Whether a container says "not now", so that the board passes its turn on. */
  readonly isBusy: boolean;
}

type Verdict = Pick<UpgradeBoard, "state" | "reason" | "message">;

/** Timeout for a board's restart with a new version: much longer than a failed trial and the rollback. */
const switchMsMax: Readonly<Record<UpgradeTarget, number>> = { program: 300_000, system: 2_400_000 };
/** Timeout for a reconnected board that is still testing the new version. Slow boards may have longer trials. */
const trialMsMax = 2_400_000;

/** Whether the leader must assume that the board is restarting. */
export function isSwitching({ state }: Pick<UpgradeBoard, "state">): boolean {
  return state === "Switching" || state === "Missing";
}

/** Whether the board is connected and still needs the release. Offline or refusing boards upgrade later. */
export function isPending({ state }: Pick<UpgradeBoard, "state">): boolean {
  return ["Checking", "Waiting", "Fetching", "Staging", "Switching"].includes(state);
}

export function hasFailed({ state }: Pick<UpgradeBoard, "state">): boolean {
  return state === "Returned" || state === "Failed" || state === "Missing";
}

/** Whether the user has requested another attempt or a rollback since the status was written. */
export function isNewRound({ spec, status }: Upgrade): boolean {
  return spec.attempt !== status.attempt || isChangingDirection({ spec, status });
}

function isChangingDirection({ spec, status }: Pick<Upgrade, "spec" | "status">): boolean {
  return (spec.back ?? false) !== (status.back ?? false);
}

/** Computes the board's next state. `stateMs` is how long the board has been in its current state. */
export function observeBoard(upgrade: Upgrade, before: UpgradeBoard, node: Node, stateMs: number): ObservedBoard {
  const id = orderId(upgrade.metadata.uid, before.order);
  const answer = isNewRound(upgrade) ? undefined : upgradeReportOf(node).answers?.find(({ order }) => order === id);
  const { reason: _reason, message: _message, ...kept } = before;
  const board = {
    ...kept,
    ...(before.from === undefined && answer?.running !== undefined && { from: answer.running }),
    ...(answer?.file !== undefined && { file: answer.file }),
    ...nextBoardState(upgrade, before, node, answer),
  };
  const isOnTrial = answer?.state === "trying" && nodeReadiness(node) !== "away";
  const limitMs = isOnTrial ? trialMsMax : switchMsMax[upgrade.spec.target];
  const isOverdue = before.state === "Missing" || (before.state === "Switching" && stateMs >= limitMs);
  const message = isOnTrial
    ? "its trial has not ended in time: see journalctl -u bramble on it"
    : `it has not come back within ${limitMs / 60_000} minutes: check its power and its network`;
  const isMissing = board.state === "Switching" && isOverdue && !isNewRound(upgrade);
  // The board stays busy until it has answered its new order.
  const isBusy = board.reason === "Busy";
  return { ...board, ...(isMissing && { state: "Missing", message }), node, answer: answer?.state, isBusy };
}

function nextBoardState(
  upgrade: Upgrade,
  before: UpgradeBoard,
  node: Node,
  answer: UpgradeAnswer | undefined,
): Verdict {
  const { name, state, reason, message, step } = before;
  // The state of an outdated board is unknown, but it gets its orders.
  const isAway = nodeReadiness(node) === "away" && !isOutdated(node);
  const same = { state, ...(reason !== undefined && { reason }), ...(message !== undefined && { message }) };
  // A board that is done still answers while its stage waits, and may have gone back meanwhile.
  const isStillDone =
    state === "Done" && answer === undefined && !isChangingDirection(upgrade) && !needsUpgrade(node, upgrade);
  const isSkipped = upgrade.spec.skip?.includes(name) === true;
  if (reason === "OnRequest" && !isSkipped && !upgrade.spec.back) return { state: "Checking" };
  if (state === "Skipped" || isStillDone) return same;
  const isGivenUp = state === "Missing" && isAway && (isNewRound(upgrade) || isSkipped);
  const isUndecided = answer === undefined ? isSwitching(before) && !isGivenUp : isRestarting(answer, before);
  if (isUndecided && !isGivenUp) return { state: "Switching" };
  if (answer?.state === "done") return { state: "Done" };
  if (isSkipped) return { state: "Skipped", reason: "OnRequest", message: "it is skipped on request" };
  if ((state === "Returned" || state === "Failed") && !isNewRound(upgrade)) return same;
  const obstacle = whyOrdersUnsupported(node);
  if (obstacle !== undefined) return { state: "Refused", message: obstacle };
  const verdict = answer && boardStateFromAnswer(answer, upgrade);
  if (verdict !== undefined && (hasFailed(verdict) || verdict.state === "Skipped")) return verdict;
  if (isAway) return { state: "Away" };
  if (nodeReadiness(node) === "notReady")
    return { state: "Refused", message: `it is not Ready: ${findCondition(node.status.conditions, "Ready")?.message}` };
  return (
    verdict ??
    (state === "Away" || state === "Done" || isNewRound(upgrade) || step === undefined ? { state: "Checking" } : same)
  );
}

function isRestarting({ state, busy }: UpgradeAnswer, before: UpgradeBoard): boolean {
  if (busy !== undefined) return false;
  // After a restart, `unfit` can only come from the new version, so the board is about to roll back.
  if (state === "unfit") return isSwitching(before);
  return (
    state === "trying" || (before.step === "start" && ["fetching", "fetched", "staging", "staged"].includes(state))
  );
}

function boardStateFromAnswer({ state, message, busy }: UpgradeAnswer, { spec }: Upgrade): Verdict {
  if (busy !== undefined) return { state: "Waiting", reason: "Busy", message: `busy: ${busy}` };
  const why = message === undefined ? {} : { message };
  switch (state) {
    case "unfit":
      // Skip unfit boards in a system upgrade, as many have no two-slot system. In a program upgrade, the user decides.
      return { state: spec.target === "system" || spec.back ? "Skipped" : "Refused", ...why };
    case "refused":
      return { state: "Refused", ...why };
    case "failed":
      return { state: "Failed", ...why };
    case "returned":
      return { state: "Returned", ...why };
    case "fetching":
      return { state: "Fetching", ...why };
    case "staging":
    case "staged":
      return { state: spec.back ? "Waiting" : "Staging" };
    default:
      return { state: "Waiting" };
  }
}
