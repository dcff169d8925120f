/** Computes a Reboot's next status, from which the boards' orders are derived. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { createHoursCheck } from "#capabilities/rollouts/contract/stages/switch-hours.ts";
import { type Stage, type StageMember, walkStages } from "#capabilities/rollouts/contract/stages/walk-stages.ts";
import { upgradeReportOf } from "../contract/board-report.ts";
import { rebootSelectsBoard } from "../contract/chooses-board.ts";
import {
  decideRestartTurn,
  type FleetState,
  formatNames,
  missingPolicyText,
  nodeReadiness,
  restartRank,
} from "../contract/fleet-state.ts";
import type { Reboot, RebootBoard } from "../contract/reboot.ts";

export interface RebootFacts {
  /** Returns how long this leader has seen the board in its current state. */
  stateMs(board: string): number;
  /** A board that an upgrade or another Reboot is restarting. */
  readonly busy: string | undefined;
}

export interface RebootPlan {
  readonly status: Reboot["status"];
  readonly handOverTo: string | undefined;
}

const rebootMsMax = 600_000;
/** Time for a board's pods to start before the next board reboots. */
const settleMs = 30_000;

export function planReboot(reboot: Reboot, fleet: FleetState, facts: RebootFacts): RebootPlan {
  const observed = boardsToReboot(reboot, fleet).flatMap((board) => {
    const node = fleet.nodes.get(board.name);
    return node === undefined ? [] : [nextRebootState(board, node, facts)];
  });
  const outsideHours = createRebootHoursCheck(reboot, fleet);
  const busyBoards = new Map(
    observed.filter(({ busy }) => busy).map((board) => [board.name, describeBusyBoard(board)]),
  );
  const closedFor = (board: string) => outsideHours(board) ?? busyBoards.get(board);
  const { passed, current } = walkStages(lineUpStages(observed, fleet, closedFor));
  const boards = observed.map(
    (board): RebootBoard => (passed.some((stage) => stage.board === board) ? { ...board, state: "Done" } : board),
  );
  const buildPlan = (phase: NonNullable<Reboot["status"]["phase"]>, message: string, handOverTo?: string) => ({
    status: { phase, message, boards },
    handOverTo,
  });
  if (current === undefined)
    return reboot.spec.whenRequired
      ? buildPlan("Watching", "no board waits for a reboot")
      : buildPlan("Complete", summarizeReboots(boards));
  const next = current.stage.board;
  if (current.reason === "failed") return buildPlan("Stopped", `${next.name}: ${next.message}`);
  const isWaiting = (board: string) => boards.some(({ name, state }) => name === board && state === "Waiting");
  const turn = decideRestartTurn(next.name, fleet, (voter) => !isWaiting(voter));
  const busy = facts.busy && `it waits for the restart of ${facts.busy}`;
  const wait = closedFor(next.name) ?? (turn.type === "wait" ? turn.why : busy);
  const wasNotReady = next.state === "Waiting" && nodeReadiness(fleet.nodes.get(next.name)) === "notReady";
  if (wait === undefined && turn.type === "go")
    boards[boards.indexOf(next)] = { ...next, state: "Rebooting", ordered: true, ...(wasNotReady && { wasNotReady }) };
  const message =
    wait === undefined || current.stage.hasBegun ? `it is the turn of ${next.name}` : `${next.name}: ${wait}`;
  const isUp = nodeBootId(fleet.nodes.get(next.name)) === next.bootID;
  return buildPlan("Running", message, wait === undefined && turn.type === "handOver" && isUp ? turn.to : undefined);
}

/** Each board is a stage of its own. The board that has begun comes first, and then those that may reboot now. */
function lineUpStages(
  boards: readonly RebootBoard[],
  fleet: FleetState,
  closedFor: (board: string) => string | undefined,
): readonly (Stage & { readonly board: RebootBoard })[] {
  const rank = ({ name, state }: RebootBoard) =>
    state === "Waiting" ? restartRank(name, fleet) + (closedFor(name) === undefined ? 0 : 3) : -1;
  return boards
    .filter(({ state }) => ["Waiting", "Rebooting", "Missing"].includes(state))
    .sort((one, other) => rank(one) - rank(other))
    .map((board) => ({
      board,
      members: [toStageMember(board, fleet)],
      waitMs: settleMs,
      needsProof: true,
      isBarred: false,
      hasBegun: board.state !== "Waiting",
      hasPassed: false,
    }));
}

function toStageMember({ name, state, bootID }: RebootBoard, fleet: FleetState): StageMember {
  const node = fleet.nodes.get(name);
  if (nodeBootId(node) !== bootID && nodeReadiness(node) === "ready")
    return { name, state: "ready", readyMs: fleet.presenceMs(name) };
  return { name, state: state === "Missing" ? "failed" : "pending" };
}

const nodeBootId = (node: Node | undefined) => node?.status.nodeInfo.bootID;

/** Lists the boards of a Reboot: those selected at its start, or for a recurring one, those that need a reboot now. */
function boardsToReboot(reboot: Reboot, fleet: FleetState): readonly RebootBoard[] {
  const { spec, status } = reboot;
  if (!spec.whenRequired && status.boards !== undefined) return status.boards;
  const known = new Map(status.boards?.map((board) => [board.name, board]));
  return [...fleet.nodes.values()]
    .sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1))
    .flatMap((node): RebootBoard[] => {
      const { name } = node.metadata;
      const bootID = nodeBootId(node);
      const before = known.get(name);
      if (before?.state === "Rebooting" || before?.state === "Missing") return [before];
      if (!rebootSelectsBoard(reboot, node)) return [];
      const own = upgradeReportOf(node).reboot;
      const isRequired = own?.bootID === bootID && own?.isRequired === true && nodeReadiness(node) !== "away";
      if (spec.whenRequired && !isRequired) return [];
      return [before?.state === "Failed" && before.bootID === bootID ? before : { name, bootID, state: "Waiting" }];
    });
}

function nextRebootState(before: RebootBoard, node: Node, { stateMs }: RebootFacts): RebootBoard {
  const { name, bootID, state, wasNotReady } = before;
  if (state === "Done" || state === "Skipped" || state === "Failed") return before;
  const withState = (next: RebootBoard["state"], message?: string) => ({
    name,
    bootID,
    state: next,
    ...(wasNotReady && next !== "Waiting" && { wasNotReady }),
    ...(message && { message }),
  });
  const presence = nodeReadiness(node);
  const hasRebooted = nodeBootId(node) !== bootID;
  const own = upgradeReportOf(node).reboot;
  const obstacle = own?.bootID === bootID ? own?.obstacle : undefined;
  if (!hasRebooted && obstacle !== undefined) return withState("Failed", obstacle);
  const busy = own?.bootID === bootID && !hasRebooted ? own?.busy : undefined;
  if (busy !== undefined && (presence !== "away" || state !== "Waiting"))
    return { ...withState("Waiting", `busy: ${busy}`), busy: true };
  if (state === "Waiting")
    return hasRebooted
      ? withState("Done")
      : presence === "away"
        ? withState("Skipped", "it is away")
        : withState("Waiting");
  if (hasRebooted && presence === "ready") return withState("Rebooting");
  if (hasRebooted && presence === "notReady" && wasNotReady) return withState("Done", "it was not Ready before either");
  if (state === "Rebooting" && stateMs(name) < rebootMsMax) return withState("Rebooting");
  const minutes = rebootMsMax / 60_000;
  if (!hasRebooted && presence !== "away")
    return withState("Failed", `it has not rebooted within ${minutes} minutes: see journalctl on the board`);
  return withState(
    "Missing",
    `it is not Ready ${minutes} minutes after its reboot: repair it, or remove it from the fleet`,
  );
}

function describeBusyBoard({ name, message }: RebootBoard): string {
  return `${message}: wait, or run bramble reboot --even-if-busy ${name}`;
}

function createRebootHoursCheck({ spec }: Reboot, fleet: FleetState): (board: string) => string | undefined {
  const { policy: name } = spec;
  const policy = name === undefined ? undefined : fleet.policy(name);
  if (name !== undefined && policy === undefined) return () => missingPolicyText(name);
  const closedFor = createHoursCheck(policy?.spec.hours, fleet.timeMs);
  return (board) => closedFor(fleet.nodes.get(board));
}

function summarizeReboots(boards: readonly RebootBoard[]): string {
  const left = boards.filter(({ state }) => state !== "Done").map(({ name }) => name);
  const done = `${boards.length - left.length} of ${boards.length} boards have rebooted`;
  return left.length === 0 ? done : `${done}, but not ${formatNames(left)}`;
}
