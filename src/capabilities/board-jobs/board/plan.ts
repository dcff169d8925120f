/**
 * Decides whether a board starts a run of a BoardJob now, and notes the runs that it has missed. Pure.
 * docs/design/board-jobs.md has the rules for clocks.
 */

import { parseTime } from "#api/meta/time.ts";
import { findTimeZone, zonedTime } from "#api/rules/cron-job/time-zone.ts";
import type { SliceOrder } from "../contract/slice-order.ts";
import { findLatestTime, type NextTime } from "./local-times.ts";
import { addMisses, addRun, findRunning, type JobRecord, type Reading, type Span } from "./record.ts";

const hourMs = 3_600_000;
/** A clock that goes back by more than this was wrong before, as for cron. */
const stepBackMsMax = 3 * hourMs;
/** Smaller differences between the date and monotonic time are drift. */
const jumpMsMin = 5_000;
const zonesApartMsMax = 26 * hourMs;
const countedMissesMax = 1_000;
const spansMax = 32;

export interface Situation {
  readonly order: SliceOrder["spec"];
  /** Undefined for a job without a schedule. */
  readonly next: NextTime | undefined;
  /** The zone of a schedule that names times of the day. */
  readonly zone?: string | undefined;
  /** `monotonicMs` counts from the start of the process. */
  readonly clocks: Reading;
  readonly isDateSure: boolean;
  /** What the board lacks for a run. */
  readonly lack: string | undefined;
}

export interface Plan {
  readonly record: JobRecord;
  /** The record with a new run, if one is to start. It must be on the disk before a container starts. */
  readonly begun?: JobRecord;
  /** When the next run is due. */
  readonly nextMs?: number;
  /** When to plan again, if nothing else changes. */
  readonly againMs?: number;
  /** Why the clock keeps the board from running the job. */
  readonly obstacle?: string;
}

const recordLost = "the board's record of the job was damaged: earlier runs are unknown, and none is made up";
const waitsForDate = "the board does not know the date, and the job has unsureDate: Wait";

export function planJob(stored: JobRecord, situation: Situation): Plan {
  const { order, next, isDateSure } = situation;
  if (!isDateSure && order.waitsForDate) return { record: stored, obstacle: waitsForDate };
  const now = estimateNow(stored, situation);
  if (stored.isLost) return planJob(noteLoss(stored, situation, now), situation);
  if (next === undefined) return planOnce({ ...stored, seen: now }, situation, now);
  const zone = followZone(stored, situation, now);
  const due: NextTime = (afterMs) => next(Math.max(afterMs, zone?.changedMs ?? afterMs));
  const record = { ...followClock(stored, situation, due, now), zone };
  return order.suspend ? { record } : planScheduled(record, situation, due, now, explainMiss(stored, situation, now));
}

/** A new zone owes nothing for the past, and does not repeat the time of the day at which the last run was made. */
function followZone(
  { zone: before, lastStart }: JobRecord,
  { zone: name }: Situation,
  now: Reading,
): JobRecord["zone"] {
  if (name === undefined) return undefined;
  if (before === undefined || before.name === name) {
    // A later date was noted by a wrong clock.
    const isRight = (before?.changedMs ?? 0) <= now.dateMs + zonesApartMsMax;
    return before !== undefined && isRight ? before : { name };
  }
  const lastMs = lastStart?.scheduledMs ?? 0;
  const sameTimeOfDay = zonedTime(lastMs, findTimeZone(before.name) ?? name)
    .toPlainDateTime()
    .toZonedDateTime(name);
  return { name, changedMs: Math.max(now.dateMs, sameTimeOfDay.epochMilliseconds) };
}

/** A date that is not sure goes on from the last one, as if the board had not been off. */
function estimateNow({ seen }: JobRecord, { clocks, isDateSure }: Situation): Reading {
  if (isDateSure || seen === undefined) return clocks;
  const passedMs = clocks.monotonicMs - (seen.process === clocks.process ? seen.monotonicMs : 0);
  return { ...clocks, dateMs: Math.max(clocks.dateMs, seen.dateMs + passedMs) };
}

/** The run that is due may have been made, and a doubled run is worse than one that is reported as unknown. */
function noteLoss({ isLost: _, ...record }: JobRecord, situation: Situation, now: Reading): JobRecord {
  const { order, next } = situation;
  if (order.isHeld) return record;
  const atMs = next === undefined ? (parseTime(order.since) ?? 0) : Math.floor(now.dateMs);
  const handled = next === undefined ? { started: [{ fromMs: atMs, toMs: atMs }] } : { handledMs: atMs };
  const run = { ...describeRun(situation, atMs), outcome: "Interrupted", message: recordLost } as const;
  return addRun({ ...record, ...handled }, run);
}

function planOnce(record: JobRecord, situation: Situation, now: Reading): Plan {
  const { order, lack } = situation;
  const sinceMs = parseTime(order.since) ?? 0;
  if (order.suspend || order.isHeld || findSpan(record, sinceMs) !== undefined) return { record };
  const leftMs = sinceMs + order.startingDeadlineSeconds * 1_000 - now.dateMs;
  if (leftMs >= 0) {
    if (lack !== undefined || findRunning(record) !== undefined) return { record, againMs: leftMs + 1 };
    return { record, begun: begin(record, situation, now, { fromMs: sinceMs, toMs: sinceMs }) };
  }
  // The run stays owed, because the clock may be ahead.
  const last = record.runs.at(-1);
  if (last?.outcome === "Missed" && last.scheduledMs === sinceMs) return { record };
  const message = lack ?? "its starting deadline had passed";
  return { record: addMisses(record, { ...describeRun(situation, sinceMs), missed: 1, message }) };
}

/** Brings the record's dates in line with the clock, which may have jumped either way. */
function followClock(record: JobRecord, { order }: Situation, next: NextTime, now: Reading): JobRecord {
  const nowMs = now.dateMs;
  const sinceMs = parseTime(order.since) ?? 0;
  // A board that has just got the job owes only the latest run.
  let handledMs = record.handledMs ?? beforeLatestTime(next, nowMs - order.startingDeadlineSeconds * 1_000, nowMs);
  let trustedUntilMs = record.trustedUntilMs ?? 0;
  const aheadMs = Math.max(handledMs, trustedUntilMs);
  if (aheadMs > nowMs) {
    const isSmallStep = aheadMs - nowMs <= stepBackMsMax || next(next(nowMs)) > aheadMs;
    trustedUntilMs = isSmallStep ? aheadMs : nowMs;
  } else if (!hasRunSteadily(record, now)) {
    trustedUntilMs = nowMs;
  }
  if (handledMs > nowMs) {
    // Go on from the last run before this date, so that a run which fell into the time of the wrong clock is made up.
    const earlier = record.started.filter(({ fromMs }) => fromMs <= nowMs).map(({ toMs }) => toMs);
    handledMs = earlier.length === 0 ? nowMs : Math.min(nowMs, Math.max(...earlier));
  }
  // A new order owes nothing for the past, also if the leader's clock is ahead of the board's.
  if (sinceMs <= nowMs || sinceMs !== record.sinceMs) handledMs = Math.max(handledMs, Math.min(sinceMs, nowMs));
  return { ...record, seen: now, handledMs, trustedUntilMs, sinceMs };
}

/** Whether the board has followed the job, without a jump of its clock, since the last plan. */
function hasRunSteadily({ seen, handledMs }: JobRecord, now: Reading): boolean {
  return handledMs !== undefined && seen?.process === now.process && measureJump(seen, now) <= jumpMsMin;
}

function beforeLatestTime(next: NextTime, afterMs: number, nowMs: number): number {
  return (findLatestTime(next, afterMs, nowMs) ?? nowMs + 1) - 1;
}

function planScheduled(before: JobRecord, situation: Situation, next: NextTime, now: Reading, cause: string): Plan {
  const { order, lack } = situation;
  const { handledMs = now.dateMs } = before;
  const dueMs = findLatestTime(next, handledMs, now.dateMs);
  const waiting = describeWait(before, next, now);
  if (dueMs === undefined) return { record: before, ...waiting };
  const leftMs = dueMs + order.startingDeadlineSeconds * 1_000 - now.dateMs;
  const isOver = leftMs < 0 || wasStarted(before, dueMs);
  const isOnlyOne = !isOver && next(handledMs) === dueMs;
  const record = isOnlyOne ? before : noteMisses(before, situation, next, isOver ? dueMs : dueMs - 1, cause);
  if (isOver) return { record, ...waiting };
  const isBlocked = lack !== undefined || findRunning(record) !== undefined;
  const restMs = isBlocked ? leftMs + 1 : measureRest(record, next, dueMs, now);
  if (restMs > 0) return { record, ...waiting, againMs: Math.min(restMs, waiting.againMs ?? restMs) };
  const last = record.started.at(-1);
  const fromMs = last !== undefined && next(last.toMs) === dueMs ? last.fromMs : dueMs;
  return { record, ...waiting, begun: { ...begin(record, situation, now, { fromMs, toMs: dueMs }), handledMs: dueMs } };
}

function describeWait(record: JobRecord, next: NextTime, now: Reading): Omit<Plan, "record"> {
  const nextMs = next(now.dateMs);
  if (!Number.isFinite(nextMs)) return {};
  const againMs = nextMs - now.dateMs;
  if (!wasStarted(record, nextMs)) return { nextMs, againMs };
  return {
    againMs,
    obstacle: "the board's clock has gone back, and the run of the next scheduled time was made before",
  };
}

/** Notes the times up to `untilMs` that were not started. */
function noteMisses(record: JobRecord, situation: Situation, next: NextTime, untilMs: number, message: string) {
  let missed = 0;
  let lastMs = 0;
  let atMs = next(record.handledMs ?? untilMs);
  while (atMs <= untilMs && missed < countedMissesMax) {
    const span = wasStarted(record, atMs) ? findSpan(record, atMs) : undefined;
    if (span === undefined) {
      missed += 1;
      lastMs = atMs;
    }
    atMs = next(span?.toMs ?? atMs);
  }
  const handled = { ...record, handledMs: untilMs };
  if (missed === 0) return handled;
  return addMisses(handled, {
    ...describeRun(situation, findLatestTime(next, atMs - 1, untilMs) ?? lastMs),
    missed,
    message,
  });
}

function explainMiss(record: JobRecord, { lack }: Situation, now: Reading): string {
  const { seen, lastStart } = record;
  if (seen?.process !== now.process) return "the board was off";
  if (measureJump(seen, now) > jumpMsMin) return "the board's clock has jumped";
  if (findRunning(record) !== undefined) return "the run before had not ended";
  return (
    lack ?? (lastStart && measureJump(lastStart, now) > jumpMsMin ? "the board's clock has jumped" : "it was too late")
  );
}

/**
 * How long a due run must wait because the clock has jumped since the last start: for the length of the jump, but at most
 * until half the usual time between runs has really passed. So a clock that jumps to and fro causes no burst.
 */
function measureRest({ lastStart }: JobRecord, next: NextTime, dueMs: number, now: Reading): number {
  const jumpMs = lastStart === undefined ? 0 : measureJump(lastStart, now);
  if (lastStart === undefined || jumpMs <= jumpMsMin) return 0;
  const usualMs = Math.min(next(dueMs) - dueMs, next(lastStart.scheduledMs) - lastStart.scheduledMs);
  return Math.min(dueMs + jumpMs - now.dateMs, lastStart.monotonicMs + usualMs / 2 - now.monotonicMs);
}

/** How far the date has been moved between two readings; 0 if that is unknown. */
function measureJump(from: Reading, to: Reading): number {
  if (from.process !== to.process) return 0;
  return Math.abs(to.dateMs - from.dateMs - (to.monotonicMs - from.monotonicMs));
}

function wasStarted(record: JobRecord, atMs: number): boolean {
  return atMs <= (record.trustedUntilMs ?? 0) && findSpan(record, atMs) !== undefined;
}

function findSpan({ started }: JobRecord, atMs: number): Span | undefined {
  return started.find(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);
}

/** `span` ends with the new run's time, and replaces the last span if it continues that. */
function begin(record: JobRecord, situation: Situation, now: Reading, span: Span): JobRecord {
  const isContinued = span.fromMs < span.toMs;
  const started = [...(isContinued ? record.started.slice(0, -1) : record.started), span].slice(-spansMax);
  const run = { ...describeRun(situation, span.toMs), outcome: "Running", startedMs: Math.round(now.dateMs) } as const;
  return addRun({ ...record, started, lastStart: { ...now, scheduledMs: span.toMs } }, run);
}

function describeRun({ order, isDateSure }: Situation, scheduledMs: number) {
  return { version: order.version, scheduledMs, ...(!isDateSure && { isDateUnsure: true }) };
}

/** Whether a record must be written. Its last reading counts only while the date is not sure, and then once an hour. */
export function needsSaving(saved: JobRecord | undefined, record: JobRecord, isDateSure: boolean): boolean {
  if (saved === undefined || saved.isLost !== record.isLost || saved.runs !== record.runs) return true;
  if (saved.job !== record.job || saved.zone !== record.zone) return true;
  if (saved.handledMs !== record.handledMs || saved.trustedUntilMs !== record.trustedUntilMs) return true;
  const passedMs = (record.seen?.dateMs ?? 0) - (saved.seen?.dateMs ?? 0);
  return !isDateSure && record.handledMs !== undefined && passedMs >= hourMs;
}
