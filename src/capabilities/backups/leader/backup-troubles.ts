/** The problems of BackupSchedules, and of claims that wait for a person after a restore of the fleet. Pure. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { boardLabel } from "#api/volume-names.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import {
  type BackupSchedule,
  mostImportantCondition,
  olderBackupsCondition,
  readableCondition,
} from "../contract/backup-schedule.ts";
import { findSearchCondition, hasLateBoards, hasSearchReason } from "../contract/data-search.ts";
import { findUnfinishedRestore } from "../contract/restoring.ts";
import { claimsFailedReason, isFailure } from "./plan.ts";

/** Finds a schedule's problem, if any. `recheckMs` is the time until its last backup becomes too old. */
export function findBackupProblem(schedule: BackupSchedule, nowMs: number): { trouble?: Trouble; recheckMs?: number } {
  const {
    kind,
    metadata: { name },
    status: { staleTime, lastBackupTime, running },
  } = schedule;
  const condition = mostImportantCondition(schedule);
  const freshMs = (parseTime(staleTime ?? "") ?? Number.POSITIVE_INFINITY) - nowMs;
  const last = lastBackupTime === undefined ? "has made no backup yet" : `has made no backup since ${lastBackupTime}`;
  const hasFailed = condition?.status === "False";
  if (freshMs <= 0) {
    const advice =
      running === undefined
        ? `see \`bramble describe backupschedule ${name}\``
        : `it is still ${running}: check that board and the repository`;
    const title = `The schedule ${name} ${last}`;
    return {
      trouble: {
        severity: "critical",
        title,
        advice: hasFailed ? (condition.message ?? "") : advice,
        kind,
        name,
        since: staleTime,
      },
    };
  }
  if (!hasFailed) return { recheckMs: freshMs };
  const title =
    condition.type === readableCondition
      ? `The repository of the schedule ${name} has failed its check`
      : `A backup of the schedule ${name} has failed`;
  const trouble: Trouble = {
    severity: "warning",
    title,
    advice: condition.message ?? "",
    kind,
    name,
    since: condition.lastTransitionTime,
  };
  return { trouble, recheckMs: freshMs };
}

export function findOlderBackupsProblem({ kind, metadata: { name }, status }: BackupSchedule): Trouble | undefined {
  const { message: advice, lastTransitionTime: since } = findCondition(status.conditions, olderBackupsCondition) ?? {};
  if (advice === undefined) return undefined;
  const title = `The schedule ${name} has found older data in the backups of another fleet`;
  return { severity: "warning", title, advice, kind, name, since };
}

/** A shop that is closed for a weekend misses three nights, and is back before this time is over. */
const missedMsMax = 3 * 86_400_000;

/** Finds the boards whose own claims have not been saved for long. `recheckMs` is the time until the next one joins them. */
export function findUnsavedBoardsProblem(
  { kind, metadata: { name }, spec, status: { boards = [] } }: BackupSchedule,
  nowMs: number,
): { trouble?: Trouble; recheckMs?: number } {
  const missed = boards
    .flatMap((board) => (board.since === undefined || spec.suspend === true ? [] : board))
    .map((board) => ({ ...board, leftMs: (parseTime(board.since ?? "") ?? nowMs) + missedMsMax - nowMs }))
    .sort((one, other) => one.leftMs - other.leftMs);
  const next = missed.find(({ leftMs }) => leftMs > 0);
  const recheck = next && { recheckMs: next.leftMs };
  const overdue = missed.filter(({ leftMs }) => leftMs <= 0);
  const [first] = overdue;
  if (first === undefined) return { ...recheck };
  const names = formatBoardNames(
    overdue.map((board) => board.name),
    5,
  );
  const last = first.time === undefined ? "has no backup" : `was last saved at ${first.time}`;
  const trouble: Trouble = {
    severity: "warning",
    title: `The schedule ${name} has not saved the own claims of ${names} for days`,
    advice: `${first.name} ${last} (${first.reason}): bring these boards back, or remove them. \`bramble describe backupschedule ${name}\` lists them`,
    kind,
    name,
    since: first.since,
  };
  return { trouble, ...recheck };
}

export function findBoardRepositoryProblem({ kind, metadata: { name }, status }: BackupSchedule): Trouble | undefined {
  const troubled = status.boards?.filter(({ repositoryProblem }) => repositoryProblem !== undefined) ?? [];
  const advice = troubled[0]?.repositoryProblem;
  if (advice === undefined) return undefined;
  const names = formatBoardNames(
    troubled.map((board) => board.name),
    5,
  );
  return {
    severity: "warning",
    title: `The schedule ${name} has a problem with the backups of ${names}`,
    advice,
    kind,
    name,
  };
}

/** Lists the boards that the last run could not reach. The list is empty if anything failed for another reason. */
export function listAwaitedBoards(schedule: BackupSchedule, volumes: readonly PersistentVolume[]): string[] {
  const { claims = [], hostPaths = [], board = schedule.spec.board } = schedule.status;
  const findBoardOfClaim = (namespace: string, name: string) =>
    volumes.find(({ spec: { claimRef } }) => claimRef?.namespace === namespace && claimRef.name === name)?.metadata
      .labels?.[boardLabel];
  const failed = [...claims, ...hostPaths].filter(({ reason }) => isFailure(reason));
  const { reason } = mostImportantCondition(schedule) ?? {};
  if (reason === "BoardAway") return board === undefined ? [] : [board];
  if (reason !== claimsFailedReason || failed.some((each) => each.reason !== "BoardAway")) return [];
  return failed.flatMap((each) => ("board" in each ? each.board : (findBoardOfClaim(each.namespace, each.name) ?? [])));
}

/** Whether a claim of a restored fleet gets no data until a person acts. */
export function awaitsPerson(claim: PersistentVolumeClaim): boolean {
  const { request, failure } = findUnfinishedRestore(claim) ?? {};
  return isAskingPerson(claim) || (request?.unlessNewer !== undefined && failure !== undefined);
}

function isAskingPerson(claim: PersistentVolumeClaim): boolean {
  return hasSearchReason(claim, "KeptBoardAway", "NewestUnknown", "ClaimNotBound");
}

export function findSearchProblem(claim: PersistentVolumeClaim): Trouble | undefined {
  if (!isAskingPerson(claim) && !hasLateBoards(claim)) return undefined;
  const { namespace = "", name } = claim.metadata;
  return {
    severity: "critical",
    title: `The claim ${namespace}/${name} waits for its newest data`,
    advice: findSearchCondition(claim)?.message ?? "",
    namespace,
    kind: claim.kind,
    name,
  };
}
