/**
 * After a restore of the fleet, the state says where each claim's data was, not where it is. So claims are held while
 * the leader looks for their newest data. The search is a condition, because users cannot write a claim's status.
 */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { holdEntries, holdReasons, searchOwner } from "#capabilities/volumes/contract/claim-holds.ts";
import { dataSearchCondition } from "#capabilities/volumes/contract/volume-names.ts";
import { type RestoreRequest, readRestoreRequest, restoreAnnotations } from "./restoring.ts";

/**
 * `WaitingForBoards` ends when the connected boards have answered. `WaitingForKeptBoards` does too, unless a board that a person has named as kept
 * is still away: that is `KeptBoardAway`. `ClaimNotBound` goes on as `WaitingForKeptBoards` does, once the claim is bound.
 * With `NoNewerData` the condition is false, and the backup may be restored.
 */
export type SearchReason =
  "WaitingForBoards" | "WaitingForKeptBoards" | "KeptBoardAway" | "NewestUnknown" | "ClaimNotBound" | "NoNewerData";
export type FirstSearchReason = Exclude<SearchReason, "KeptBoardAway" | "NewestUnknown" | "ClaimNotBound">;

export const firstWaits = ["WaitingForBoards", "WaitingForKeptBoards"] as const;

const waitingMessage =
  "the fleet's state was restored, so no pod starts for about a minute, while boards report their data";
export const noNewerDataMessage = "no board has reported newer data, so the claim gets that of its backup";

export function isSearching({ status }: PersistentVolumeClaim): boolean {
  return isConditionTrue(status.conditions, dataSearchCondition);
}

export function findSearchCondition({ status }: PersistentVolumeClaim) {
  return findCondition(status.conditions, dataSearchCondition);
}

export function hasSearchReason(claim: PersistentVolumeClaim, ...reasons: readonly SearchReason[]): boolean {
  return reasons.some((reason) => reason === findSearchCondition(claim)?.reason);
}

/**
 * Whether the search has taken longer than it should, and its condition names the boards that it waits for. The leader sets
 * `lastProbeTime` when it first writes the condition, which during the first wait it does only for late boards.
 */
export function hasLateBoards(claim: PersistentVolumeClaim): boolean {
  return hasSearchReason(claim, ...firstWaits) && findSearchCondition(claim)?.lastProbeTime !== undefined;
}

export function buildSearchCondition(reason: SearchReason, message: string) {
  return { type: dataSearchCondition, status: reason === "NoNewerData" ? "False" : "True", reason, message } as const;
}

/** Holds a claim of a restored state. `request` names the backup that it gets if no board has newer data. */
export function beginSearch(
  claim: PersistentVolumeClaim,
  reason: FirstSearchReason,
  request: RestoreRequest | undefined,
): PersistentVolumeClaim {
  const { metadata, spec, status } = claim;
  const { text } = request === undefined ? holdReasons.search : holdReasons.restoreBackup(request);
  const hold = request === undefined ? holdEntries(holdReasons.search) : restoreAnnotations(request);
  // The condition has no time, because the clock of a new board may not be set.
  const condition = buildSearchCondition(reason, reason === "NoNewerData" ? noNewerDataMessage : waitingMessage);
  const others = status.conditions?.filter(({ type }) => type !== dataSearchCondition) ?? [];
  return {
    ...claim,
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...hold } },
    spec: { ...spec, hold: { ...searchOwner, text }, operation: undefined },
    status: { ...status, operation: undefined, conditions: [...others, condition] },
  };
}

/** The claim's request for a backup, unless that waits for the search. A person's own request does not. */
export function findDueRequest(claim: PersistentVolumeClaim): RestoreRequest | undefined {
  const request = readRestoreRequest(claim);
  return request?.unlessNewer !== undefined && isSearching(claim) ? undefined : request;
}

/** Lets the scheduler place the pods of a claim that gets its data on their board. */
export const backupScheduling = {
  isFilledOnBoard: (claim: PersistentVolumeClaim): boolean => findDueRequest(claim) !== undefined,
};
