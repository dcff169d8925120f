/** One volume and its boards, as the planners of copies see them. */

import type { HoldReason } from "../../contract/claim-holds.ts";
import { type CopyPlan, listOtherBoardsInPlan } from "../../contract/copy-plan.ts";
import type { CopyReport } from "../../contract/copy-report.ts";
import type { CopySettings } from "../../contract/copy-settings.ts";
import type { DataInstance } from "../../contract/data-instances.ts";
import type { AsideClaim } from "../../contract/lost-data.ts";
import type { StandbyRoles } from "../../contract/volume-additions.ts";
import { isTakingOver } from "../../contract/volume-state.ts";

/** Maximum wait for a keeper that is Ready but does not answer. */
export const answerMsMax = 15_000;

export interface CopyBoard {
  /** The time offline, by the leader's monotonic clock; undefined while the board is Ready. */
  readonly awayMs: number | undefined;
  readonly isCordoned: boolean;
  /** The claim's pods would start on this board: each has a controller that recreates it, and may run there. */
  readonly runsPods: boolean;
  /** The board's last report on this volume, even if offline. Undefined without a role. */
  readonly report: CopyReport | undefined;
  /** True if the board's report on this volume is, or may be, unreadable. */
  readonly isUnreadable?: boolean;
}

export interface CopyFacts {
  readonly volume: string;
  /** The claim's name; empty for a volume without a claim. */
  readonly claim: string;
  /** The volume's board, according to the PersistentVolume's label. */
  readonly board: string;
  readonly plan: CopyPlan | undefined;
  readonly settings: CopySettings;
  /** The volume is being deleted, and serves no claim. */
  readonly isDeleted: boolean;
  /** The reclaim policy is `Retain`: the directories and copies outlive the volume. */
  readonly isRetained?: boolean;
  readonly asides?: readonly AsideClaim[];
  /** The known instances of the volume's data, best first. */
  readonly instances?: readonly DataInstance[];
  /** The volume's board reports that its directory lacks the newest data. */
  readonly isBehind?: boolean;
  /** Why the claim's pods are blocked. */
  readonly hold: HoldReason | undefined;
  /** The board to which a user has asked to move the volume. */
  readonly moveTo: string | undefined;
  /** The ID of the move that is under way. */
  readonly moveId?: string | undefined;
  /** The claims that must move together with this one. */
  readonly moveWith?: readonly string[] | undefined;
  readonly promoteTo: string | undefined;
  /** The board whose copy the user accepts although it is damaged. */
  readonly promotesDamaged?: string | undefined;
  /** All boards that have a Node. */
  readonly boards: ReadonlyMap<string, CopyBoard>;
  /** The boards that can take a new copy, best first. */
  readonly suited: readonly string[];
  /** The boards with pods that may use the claim. */
  readonly usedOn: readonly string[];
  /** The uids of the pods that may use the claim. */
  readonly pods?: readonly string[];
  /** The roles for those of these pods that have a Standby. */
  readonly standbys?: readonly StandbyRoles[];
  /** The other volumes of the same pods, which must be on the same board. Their own `siblings` are empty. */
  readonly siblings: readonly CopyFacts[];
  /**
   * The application's other volumes that are copied from the same board at the same moment, and those that change their
   * board with this one. Each has its `siblings`, and no `companions`.
   */
  readonly companions?: readonly CopyFacts[];
  /** The time since this leader first saw the plan's current stage, the loss of the volume's directory, or an asked standby as Ready. */
  readonly roundMs: number;
}

export function getReport({ boards }: Pick<CopyFacts, "boards">, board: string): CopyReport {
  return boards.get(board)?.report ?? {};
}

/** Returns how long the board has been offline: undefined while it is Ready, infinite if it was removed. */
export function boardOfflineMs({ boards }: Pick<CopyFacts, "boards">, board: string): number | undefined {
  return boards.has(board) ? boards.get(board)?.awayMs : Number.POSITIVE_INFINITY;
}

export function isReady(facts: Pick<CopyFacts, "boards">, board: string): boolean {
  return boardOfflineMs(facts, board) === undefined;
}

/** Whether the source is Ready and has the newest data. */
export function isSourceAvailable(facts: CopyFacts, plan: CopyPlan): boolean {
  const { source } = plan;
  const isKnown = isReady(facts, source) && facts.boards.get(source)?.isUnreadable !== true;
  return isKnown && !isTakingOver(plan) && facts.isBehind !== true && getReport(facts, source).isMissing !== true;
}

export function findBoardWithUnreadableReport({ board, plan, boards }: CopyFacts): string | undefined {
  return [board, ...listOtherBoardsInPlan(plan)].find((name) => boards.get(name)?.isUnreadable);
}

export function keepersWithCompleteCopy(facts: Pick<CopyFacts, "boards">, { keepers }: CopyPlan): readonly string[] {
  return keepers.filter((keeper) => getReport(facts, keeper).copy !== undefined);
}

export function findSendFailure(facts: CopyFacts, { source }: CopyPlan, keeper: string) {
  return getReport(facts, source).failures?.find((failure) => failure.keeper === keeper);
}
