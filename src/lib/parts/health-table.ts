/**
 * The faults of a board's parts, and the source of all its health reports. A fault becomes a row after it has lasted a
 * while. A recurring fault keeps its row longer each time, so that the row does not flap.
 */
import { doublingMs } from "../backoff.ts";
import type { Clock } from "../clock.ts";
import { epochMs } from "../dates.ts";
import { sameJson } from "../same-json.ts";
import type { Fault, HealthRow } from "./fault.ts";

/** How long a fault must last to be shown: longer than an engine restart, and than most repairs. */
const showAfterMs = 10_000;
/** A fault is over when it has been absent for this long. The time doubles with each return within `rememberMs`. */
const absent = { delayMsMin: 3_000, delayMsMax: 300_000 };
const rememberMs = 3_600_000;
/** The minimum time between two changes of a row's text. */
const rewordEveryMs = 60_000;
/** How long a row restored from an earlier process is kept if its part reports nothing. */
const restoredMs = 60_000;
/** This many repairs of one kind in quick succession show that something keeps breaking the part. */
const repairsMax = 5;
const repairsApartMs = 120_000;
/** The limit for a message; another program's output may be much longer. */
const charactersMax = 700;

export type HealthChange =
  | { readonly type: "shown" | "reworded" | "cleared"; readonly row: HealthRow }
  /** `count` is the number of consecutive repairs of this damage. */
  | { readonly type: "repaired"; readonly part: string; readonly damage: string; readonly count: number };

/** The interface through which parts write to the table. */
export interface HealthWriter {
  /** Replaces all faults of the part. */
  set(part: string, faults: readonly Fault[]): void;
  /** Records a repair. `damage` describes the problem, without measured values. */
  recordRepair(part: string, damage: string): void;
}

interface Entry {
  readonly part: string;
  fault: Fault;
  /** When the fault began; undefined while it is over. */
  firstMs: number | undefined;
  /** The time at which the fault counts as over; undefined while it is present. */
  overMs: number | undefined;
  row: HealthRow | undefined;
  shownMs: number;
  /** How often the fault was shown recently. */
  times: number;
}

export class HealthTable implements HealthWriter {
  readonly #clock: Clock;
  /** The faults, keyed by part, reason and condition. */
  readonly #entries = new Map<string, Entry>();
  /** The repair counters of each part. */
  readonly #repairs = new Map<string, { readonly total: number; readonly count: number; readonly atMs: number }>();
  readonly #listeners: ((change: HealthChange) => void)[] = [];
  #cancelTimer = () => {};
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The current rows, oldest first. */
  get rows(): readonly HealthRow[] {
    return Array.from(this.#entries.values())
      .flatMap(({ row }) => row ?? [])
      .sort((one, other) => one.since.localeCompare(other.since));
  }

  /** How many repairs each part has made. */
  get repairs(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#repairs, ([part, { total }]) => [part, total]));
  }

  onChange(listener: (change: HealthChange) => void): void {
    this.#listeners.push(listener);
  }

  /** Restores the rows of an earlier process, so that a restart does not clear a lasting fault. */
  restore(rows: readonly HealthRow[]): void {
    const nowMs = this.#clock.monotonicMs();
    for (const row of rows) {
      const { part, since: _, ...fault } = row;
      const times = { firstMs: nowMs, overMs: nowMs + restoredMs, shownMs: nowMs - rewordEveryMs, times: 0 };
      this.#entries.set(keyOf(part, fault), { part, fault: { ...fault, isSteady: true }, row, ...times });
    }
    this.#updateRows();
  }

  set(part: string, faults: readonly Fault[]): void {
    if (faults.length + this.#entries.size === 0) return;
    const nowMs = this.#clock.monotonicMs();
    for (const entry of this.#entries.values()) {
      const { fault, firstMs, overMs = Number.POSITIVE_INFINITY, times } = entry;
      if (entry.part !== part || firstMs === undefined || fault.reason === repeatedReason) continue;
      const absentMs = fault.isSteady ? 0 : doublingMs(absent, Math.max(0, times - 1));
      entry.overMs = Math.min(overMs, nowMs + absentMs);
    }
    for (const fault of faults) this.#recordFault(part, fault, undefined);
    this.#updateRows();
  }

  recordRepair(part: string, damage: string): void {
    const atMs = this.#clock.monotonicMs();
    const before = this.#repairs.get(part);
    const count = before !== undefined && atMs - before.atMs < repairsApartMs ? before.count + 1 : 1;
    this.#repairs.set(part, { total: (before?.total ?? 0) + 1, count, atMs });
    this.#notifyListeners({ type: "repaired", part, damage, count });
    if (count < repairsMax) return;
    this.#recordFault(part, repeatedRepairFault(damage), atMs + repairsApartMs);
    this.#updateRows();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
  }

  #recordFault(part: string, given: Fault, overMs: number | undefined): void {
    const fault = { ...given, message: shortenMessage(given.message) };
    const key = keyOf(part, fault);
    const known = this.#entries.get(key) ?? { part, row: undefined, shownMs: 0, times: 0, firstMs: undefined };
    this.#entries.set(key, { ...known, fault, overMs, firstMs: known.firstMs ?? this.#clock.monotonicMs() });
  }

  #updateRows(): void {
    if (this.#isStopped) return;
    const nowMs = this.#clock.monotonicMs();
    const changes: HealthChange[] = [];
    const nextMs = Math.min(...Array.from(this.#entries.values(), (entry) => this.#updateEntry(entry, nowMs, changes)));
    this.#cancelTimer();
    if (Number.isFinite(nextMs)) this.#cancelTimer = this.#clock.after(nextMs - nowMs, () => this.#updateRows());
    for (const change of changes) this.#notifyListeners(change);
  }

  /** Shows, rewords or clears the fault if that is due. Returns the time of its next change. */
  #updateEntry(entry: Entry, nowMs: number, changes: HealthChange[]): number {
    const { part, fault, firstMs, overMs, row, shownMs } = entry;
    if (firstMs === undefined) return Number.POSITIVE_INFINITY;
    if (overMs !== undefined && overMs <= nowMs) {
      if (row !== undefined) changes.push({ type: "cleared", row });
      Object.assign(entry, { firstMs: undefined, row: undefined });
      if (entry.times === 0) this.#entries.delete(keyOf(part, fault));
      return Number.POSITIVE_INFINITY;
    }
    const endMs = overMs ?? Number.POSITIVE_INFINITY;
    const next = toRow(part, fault, row?.since ?? formatTimestamp(epochMs(this.#clock.now()) - (nowMs - firstMs)));
    if (sameJson(next, row) || (overMs !== undefined && !fault.isSteady)) return endMs;
    const dueMs = row !== undefined ? shownMs + rewordEveryMs : firstMs + (fault.isSteady ? 0 : showAfterMs);
    if (nowMs < dueMs) return Math.min(dueMs, endMs);
    if (row === undefined) entry.times = nowMs - shownMs < rememberMs ? entry.times + 1 : 1;
    Object.assign(entry, { row: next, shownMs: nowMs });
    changes.push({ type: row === undefined ? "shown" : "reworded", row: next });
    return endMs;
  }

  #notifyListeners(change: HealthChange): void {
    if (!this.#isStopped) for (const listener of this.#listeners) listener(change);
  }
}

const repeatedReason = "BrokenAgainAndAgain";

function repeatedRepairFault(damage: string): Fault {
  return {
    reason: repeatedReason,
    message: `needs the same repair again and again: ${damage}`,
    remedy:
      "find the program or job on the board that causes this, and stop it; journalctl shows what ran at these times",
    condition: "Degraded",
    isSteady: true,
  };
}

function keyOf(part: string, { reason, condition }: Fault): string {
  return `${part} ${reason} ${condition}`;
}

function toRow(part: string, fault: Fault, since: string): HealthRow {
  const { reason, message, remedy, condition, subjects, isCritical } = fault;
  return {
    part,
    reason,
    message,
    remedy,
    condition,
    ...(subjects && { subjects }),
    ...(isCritical === true && { isCritical }),
    since,
  };
}

function shortenMessage(message: string): string {
  const line = message.replaceAll(/\s+/g, " ").trim();
  return line.length > charactersMax ? `${line.slice(0, charactersMax)}…` : line;
}

function formatTimestamp(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, "Z");
}
