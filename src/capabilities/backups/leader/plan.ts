import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import {
  type BackupSchedule,
  backedUpCondition,
  backupNowAnnotation,
  exposedReason,
  meteredReason,
  offlineReason,
  readableCondition,
  removedReason,
  unfinishedReason,
} from "../contract/backup-schedule.ts";
import { nextScheduledMs } from "../contract/next-scheduled.ts";

/** Reasons of `BackedUp`: a backup was made, but some claims are not in it, or old backups were not removed. */
export const claimsFailedReason = "ClaimsFailed";
export const notPrunedReason = "NotPruned";

/** The status reasons for claims that a backup skips on purpose. */
export const restoringReason = "Restoring";
export const notCreatedReason = "NotCreatedYet";
const specialReason = "PathIsSpecial";
/** The reason for a volume that is on no board. */
export const byHandReason = "CreatedByHand";
/** The reasons for which a run leaves a board's own claims out, and still succeeds. */
export const boardReasons = [offlineReason, unfinishedReason, meteredReason, removedReason];
const harmlessReasons = [restoringReason, notCreatedReason, specialReason, ...boardReasons];

/** What a run covers: `all`, or only the `rest` that the last run did not finish. */
export type Scope = "all" | "rest";

export interface Failures {
  readonly count: number;
  readonly lastMs: number;
}

const minuteMs = 60_000;
const hourMs = 3_600_000;
const dayMs = 86_400_000;
const catchUpGapMsMax = 15 * minuteMs;

/**
 * Decides which run is due, if any. `failures` counts failed runs since the last change that might fix them. `rekey`
 * identifies the fleet's last rekey: its boards accept no state from before that.
 */
export function planRun(
  schedule: BackupSchedule,
  failures: Failures | undefined,
  nowMs: number,
  rekey: string | undefined,
): Scope | undefined {
  const { metadata, spec, status } = schedule;
  const request = metadata.annotations?.[backupNowAnnotation];
  if (request !== undefined && request !== status.request) return "all";
  if (spec.suspend === true) return undefined;
  if (metadata.generation !== status.observedGeneration) return "all";
  if (failures !== undefined && !isDueSince(schedule, failures.lastMs, nowMs)) {
    if (nowMs < failures.lastMs + Math.min(2 ** (failures.count - 1) * minuteMs, hourMs)) return undefined;
  }
  if (isDueByClock(schedule, nowMs) || status.rekey !== rekey) return "all";
  const condition = findCondition(status.conditions, backedUpCondition);
  if (condition?.status === "True") return undefined;
  if (condition?.reason === notPrunedReason) return "rest";
  if (condition?.reason !== claimsFailedReason && condition?.reason !== exposedReason) return "all";
  const sources = [...(status.claims ?? []), ...(status.hostPaths ?? [])];
  return sources.some(({ reason }) => isRetriableFailure(reason)) ? "rest" : undefined;
}

/**
 * Whether a board that the last run has missed is connected. `earlier` counts such runs since the last complete one: the gaps
 * between them grow, so that boards which return one by one share a backup.
 */
export function isCatchUpDue(
  { spec, status }: BackupSchedule,
  isConnected: (board: string) => boolean,
  earlier: Failures | undefined,
  nowMs: number,
): boolean {
  const gapMs = earlier === undefined ? 0 : Math.min(2 ** (earlier.count - 1) * minuteMs, catchUpGapMsMax);
  if (spec.suspend === true || Math.abs(nowMs - (earlier?.lastMs ?? 0)) < gapMs) return false;
  // A run that has failed as a whole is repeated as a whole. A catch-up would hide that failure.
  const { status: isSaved, reason = "" } = findCondition(status.conditions, backedUpCondition) ?? {};
  if (isSaved !== "True" && ![claimsFailedReason, notPrunedReason, exposedReason].includes(reason)) return false;
  return status.boards?.some(({ name, reason }) => awaitsCatchUp(reason) && isConnected(name)) === true;
}

/** Whether the schedule itself calls for a backup now, whatever else may have started the run. */
export function isDueByClock(schedule: BackupSchedule, nowMs: number): boolean {
  if (schedule.spec.suspend === true) return false;
  const lastMs = parseTime(schedule.status.lastBackupTime ?? "");
  return lastMs === undefined || isDueSince(schedule, lastMs, nowMs);
}

function isDueSince({ spec }: BackupSchedule, sinceMs: number, nowMs: number): boolean {
  return sinceMs > nowMs + hourMs || (nextScheduledMs(spec, sinceMs) ?? Number.POSITIVE_INFINITY) <= nowMs;
}

export function awaitsCatchUp(reason: string | undefined): boolean {
  return reason === offlineReason || reason === unfinishedReason;
}

export function isFailure(reason: string | undefined): boolean {
  return reason !== undefined && !harmlessReasons.includes(reason);
}

/** Whether to retry before the next regular run. Not after `PauseTooLong`: each retry would pause the pods. */
export function isRetriableFailure(reason: string | undefined): boolean {
  return isFailure(reason) && reason !== "PauseTooLong" && reason !== byHandReason;
}

/** Whether data exists, and the run has not saved it. */
export function isLeftOut(reason: string | undefined): boolean {
  return reason !== undefined && ![notCreatedReason, specialReason, removedReason].includes(reason);
}

/** A backup is too old when the next one is overdue by a whole interval, but by at least an hour and at most a day. */
export function backupStaleAtMs({ metadata, spec, status }: BackupSchedule): number | undefined {
  const lastMs = parseTime(status.lastBackupTime ?? metadata.creationTimestamp ?? "");
  const dueMs = lastMs === undefined ? undefined : nextScheduledMs(spec, lastMs);
  if (dueMs === undefined || spec.suspend === true) return undefined;
  const intervalMs = (nextScheduledMs(spec, dueMs) ?? dueMs) - dueMs;
  return dueMs + Math.min(Math.max(intervalMs, hourMs), dayMs);
}

export function isCheckDue({ spec, status }: BackupSchedule, scope: Scope, nowMs: number): boolean {
  const lastMs = parseTime(status.lastCheckTime ?? "") ?? Number.NEGATIVE_INFINITY;
  const hasFailed = findCondition(status.conditions, readableCondition)?.status === "False";
  // The check is due an hour early. Otherwise a weekly check could miss its day's run by seconds.
  return scope === "all" && (hasFailed || Math.abs(nowMs - lastMs) >= spec.checkEveryDays * dayMs - hourMs);
}
