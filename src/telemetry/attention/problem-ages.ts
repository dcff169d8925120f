/**
 * Keeps the ages of problems, by the monotonic clock. The leader tells them to the other voters, so all give the same
 * age, and neither an election nor a step of a clock changes it. Nothing is written to disk.
 */
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { Attentions } from "./attention-watch.ts";

export class ProblemAges {
  readonly #clock: Clock;
  readonly #isLeader: () => boolean;
  readonly #startedMs: number;
  #beganMs = new Map<string, number>();

  constructor(clock: Clock, isLeader: () => boolean) {
    this.#clock = clock;
    this.#isLeader = isLeader;
    this.#startedMs = clock.monotonicMs();
  }

  /** Returns when a known problem began, in milliseconds since 1970 by this voter's clock as it is now. */
  findStartMs(id: string): number | undefined {
    const beganMs = this.#beganMs.get(id);
    return beganMs === undefined ? undefined : beganMs + this.#dateOffsetMs;
  }

  /** Notes the new problems of a check, and forgets those that are over. */
  update(attentions: Attentions): void {
    const offsetMs = this.#dateOffsetMs;
    const known = this.#beganMs;
    this.#beganMs = new Map(
      Array.from(attentions, ([id, { since }]) => [id, known.get(id) ?? Date.parse(since) - offsetMs]),
    );
  }

  /** Takes an age from the disk, for a leader that has started after the problem began. */
  recall(id: string, ageMs: number): void {
    const beganMs = this.#clock.monotonicMs() - ageMs;
    const isKnown = (this.#beganMs.get(id) ?? Number.POSITIVE_INFINITY) < this.#startedMs;
    if (!isKnown && beganMs < this.#startedMs) this.#beganMs.set(id, beganMs);
  }

  /** Returns the ages for the other voters; undefined unless this one leads. */
  tell(): Record<string, number> | undefined {
    if (!this.#isLeader()) return undefined;
    const nowMs = this.#clock.monotonicMs();
    return Object.fromEntries(Array.from(this.#beganMs, ([id, beganMs]) => [id, Math.round(nowMs - beganMs)]));
  }

  hear(agesMs: Readonly<Record<string, number>>): void {
    if (this.#isLeader()) return;
    const nowMs = this.#clock.monotonicMs();
    this.#beganMs = new Map(Object.entries(agesMs).map(([id, ageMs]) => [id, nowMs - ageMs]));
  }

  get #dateOffsetMs(): number {
    return epochMs(this.#clock.now()) - this.#clock.monotonicMs();
  }
}
