/** A problem, and the collection of problems that one check finds. Pure. */

import { parseTime } from "#api/meta/time.ts";
import type { PodOwner } from "#api/rules/pod-owner.ts";
import { isFromFuture } from "#lib/dates.ts";
import type { Attention } from "#protocol/telemetry/news.ts";

/** A problem that a check has found. `planAttention` adds the status of the affected applications. */
export interface Trouble extends Omit<Attention, "since" | "application" | "impact"> {
  /** When the problem began, if an object records that; otherwise `planAttention` sets the date. */
  readonly since?: string | undefined;
  /** The workload in `namespace` that has the problem. */
  readonly workload?: PodOwner | undefined;
  /** The boards whose absence would explain the problem, such as the one that keeps a copy. */
  readonly causedBy?: readonly string[] | undefined;
  /** The problem may be days old, so it does not explain why its workload fails now. */
  readonly isPast?: boolean;
}

/** The problems found so far, and the next time at which the result may change without any event. */
export class Findings {
  /** The problems, by the id of their topic. */
  readonly troubles = new Map<string, Trouble>();
  /** The absences that need no attention yet, as while the rest of a site may follow a board. */
  readonly held = new Map<string, Trouble>();
  recheckMs = Number.POSITIVE_INFINITY;
  readonly #before: ReadonlyMap<string, Attention>;
  readonly #nowMs: number;

  constructor(before: ReadonlyMap<string, Attention>, nowMs: number) {
    this.#before = before;
    this.#nowMs = nowMs;
  }

  /** Whether the previous check found this problem. */
  wasFoundBefore(id: string): boolean {
    return this.#before.has(id);
  }

  /** Returns when the problem began, if the previous check found it. */
  findEarlierSince(id: string): string | undefined {
    return this.#before.get(id)?.since;
  }

  add(id: string, trouble: Trouble | undefined): void {
    if (trouble !== undefined) this.troubles.set(id, trouble);
  }

  /** Records the problem if `fromMs` has passed, or if a wrong clock has dated its start. Otherwise schedules a check. */
  addFrom(id: string, trouble: Trouble, fromMs: number): void {
    const isMisdated = isFromFuture(parseTime(trouble.since ?? "") ?? 0, this.#nowMs);
    if (fromMs > this.#nowMs && !isMisdated) this.scheduleRecheck(fromMs - this.#nowMs);
    else this.add(id, trouble);
  }

  scheduleRecheck(delayMs = Number.POSITIVE_INFINITY): void {
    this.recheckMs = Math.min(this.recheckMs, delayMs);
  }
}
