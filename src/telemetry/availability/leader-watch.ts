/**
 * Follows which leader a voter has. A voter without one cannot tell its own absence from that of the others, so what it
 * notices then or just afterwards may have happened at another time.
 */
import type { Clock } from "#lib/clock.ts";
import { repeatEveryMs } from "./plan.ts";

/** An election takes less time. So does noticing that the leader is gone, even if its process only hangs. */
export const electionMsMax = 10_000;

/** How the current leader has followed the one before. */
export interface Succession {
  /** Undefined for the first leader since this voter's start. */
  readonly previous: string | undefined;
  /** For how long this voter has had no leader between the two; `Infinity` if it has started meanwhile. */
  readonly leaderlessMs: number;
}

export class LeaderWatch {
  readonly #clock: Clock;
  #leader: string | undefined;
  /** Set while there is no leader. All times are monotonic. */
  #lostMs: number | undefined = Number.NEGATIVE_INFINITY;
  #resumedMs: number;
  #succession: Succession = { previous: undefined, leaderlessMs: Number.POSITIVE_INFINITY };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#resumedMs = clock.monotonicMs();
  }

  get succession(): Succession {
    return this.#succession;
  }

  /** Since then, this voter has had a leader, apart from ordinary elections. */
  get resumedMs(): number {
    return this.#resumedMs;
  }

  /** By then, it has heard again from every voter that runs. */
  get caughtUpMs(): number {
    return this.#resumedMs + repeatEveryMs;
  }

  /** Returns when the previous leader was lost, if this one ends a longer time without any. */
  see(leader: string | undefined): number | undefined {
    const nowMs = this.#clock.monotonicMs();
    const lostMs = this.#lostMs;
    this.#lostMs = leader === undefined ? (lostMs ?? nowMs) : undefined;
    if (leader === undefined || (leader === this.#leader && lostMs === undefined)) return undefined;
    this.#succession = { previous: this.#leader, leaderlessMs: nowMs - (lostMs ?? nowMs) };
    this.#leader = leader;
    if (this.#succession.leaderlessMs < electionMsMax) return undefined;
    this.#resumedMs = nowMs;
    return lostMs;
  }
}
