/** Judges whether the standby of an order could take over now. Pure. */
import { isNodeReady } from "#api/kinds/node.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type StandbySpec, unknownReason } from "../../contract/standby.ts";
import { offlineReason, type Problem } from "./choose-standby.ts";
import { canTakeOver, type FindNode, type Tally } from "./tally-reports.ts";

const reportedLengthMax = 300;

export function isOnline(board: string, findNode: FindNode): boolean {
  const node = findNode(board);
  return node !== undefined && isNodeReady(node);
}

export function describeOfflineHolder(holder: string): Problem {
  return { reason: unknownReason, message: `the pod's board ${holder} is offline` };
}

/** Returns why the standby could not take over; undefined if it could. */
export function findReadinessProblem(spec: StandbySpec, tally: Tally, findNode: FindNode): Problem | undefined {
  const { holder, standby = "" } = spec;
  if (tally.isClaimed) {
    const message = `${standby} reports a takeover that the site's other boards do not confirm: if this lasts, run bramble doctor on ${standby}`;
    return { reason: "TakeoverUnconfirmed", message };
  }
  if (!isOnline(holder, findNode)) return describeOfflineHolder(holder);
  if (findNode(standby) === undefined)
    return { reason: "Preparing", message: `the standby ${standby} has left the fleet, and is about to be replaced` };
  if (!isOnline(standby, findNode))
    return { reason: offlineReason, message: `the standby ${standby} is offline: bring it back, or remove the board` };
  if (spec.withdrawn) return { reason: "Preparing", message: `${standby} has not yet given up its role` };
  const reported = tally.entryOf(standby)?.problem;
  if (reported !== undefined) return describeReportedProblem(standby, reported);
  const lack = findMajorityProblem(spec, findNode);
  if (lack !== undefined) return lack;
  const survivors = listSurvivors(spec, findNode);
  const silent = [holder, ...survivors].filter((board) => tally.entryOf(board) === undefined);
  const informed = survivors.filter((board) => !silent.includes(board));
  if (!silent.includes(holder) && !silent.includes(standby) && canTakeOver(spec, informed)) return undefined;
  return { reason: "Preparing", message: `waiting for the reports of ${formatBoardNames(silent)}` };
}

/** Returns the problem that the standby reports, with a message that names that board at its start. */
function describeReportedProblem(standby: string, { reason, message }: Problem): Problem {
  return { reason, message: `on ${standby}: ${toOneLine(message, reportedLengthMax)}` };
}

/** Returns a problem if the deciders that are online could not take over without the holder. */
export function findMajorityProblem(spec: StandbySpec, findNode: FindNode): Problem | undefined {
  if (canTakeOver(spec, listSurvivors(spec, findNode))) return undefined;
  const offline = formatBoardNames(spec.deciders.filter((board) => !isOnline(board, findNode)));
  const message = `without ${spec.holder}, the site would have no majority: bring back or remove ${offline}`;
  return { reason: "TooFewBoards", message };
}

function listSurvivors({ holder, deciders }: StandbySpec, findNode: FindNode): readonly string[] {
  return deciders.filter((board) => board !== holder && isOnline(board, findNode));
}
