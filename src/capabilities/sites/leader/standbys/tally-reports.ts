/** Reads the deciders' reports on one order, and counts them so that one false report moves no pod. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { memoize } from "#lib/memoize.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import { type StandbyReportEntry, standbyReport } from "../../contract/standby-report.ts";

export type FindNode = (name: string) => Node | undefined;

export interface Tally {
  /** The board's report on the order's roles; undefined if it has none, or only one on other roles. */
  entryOf(board: string): StandbyReportEntry | undefined;
  /** Whether the standby reports that it has taken the pod over. */
  readonly isClaimed: boolean;
  /** Whether the reports prove that the site has given the pod to the standby. */
  readonly isTakenOver: boolean;
  /** Whether the order is withdrawn, and it is certain that no takeover has happened or will happen. */
  readonly isReleased: boolean;
}

const readEntries = memoize(
  (node: Node) => new Map(standbyReport.read(node).value?.map((entry) => [entry.podUid, entry])),
);

export function tallyReports(spec: StandbySpec, findNode: FindNode): Tally {
  const { podUid, epoch, holder, standby = "", deciders, withdrawn = false } = spec;
  // A withdrawal adds 1 to the epoch and keeps the roles. In earlier epochs, the standby may have been the holder.
  const firstEpoch = withdrawn ? epoch - 1 : epoch;
  const entryOf = (board: string) => {
    const node = findNode(board);
    const entry = node && readEntries(node).get(podUid);
    return entry !== undefined && entry.epoch >= firstEpoch && entry.epoch <= epoch ? entry : undefined;
  };
  const agreeing = deciders.filter((board) => entryOf(board)?.holder === standby);
  const confirming = deciders.filter((board) => entryOf(board)?.epoch === epoch && entryOf(board)?.holder === holder);
  const isClaimed = agreeing.includes(standby);
  return {
    entryOf,
    isClaimed,
    isTakenOver: agreeing.includes(holder) || canTakeOver(spec, agreeing),
    isReleased: withdrawn && canRuleOutTakeover(spec, confirming, findNode),
  };
}

/** Whether these deciders are enough for a takeover: a majority, or the standby alone in a site of two. */
export function canTakeOver({ standby = "", deciders }: StandbySpec, boards: readonly string[]): boolean {
  return deciders.length <= 2 ? boards.includes(standby) : boards.length > deciders.length / 2;
}

/** Whether no takeover is possible without one of these deciders. */
export function canRuleOutTakeover(spec: StandbySpec, boards: readonly string[], findNode: FindNode): boolean {
  const { standby = "", deciders } = spec;
  const others = deciders.filter((board) => !boards.includes(board));
  // A standby that has left the fleet never confirms a withdrawal.
  return findNode(standby) === undefined || boards.includes(standby) || !canTakeOver(spec, others);
}
