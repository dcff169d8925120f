/**
 * Finds the missing voters while there is no leader. Each voter then exchanges pre-votes with all others once per
 * election timeout, so a silent voter is unreachable.
 */
import type { Clock } from "#lib/clock.ts";
import { type Member, NoMajorityError, type VoterId } from "./ports.ts";

export class VoterReach {
  readonly #clock: Clock;
  readonly #silenceMs: number;
  readonly #heardAtMs = new Map<VoterId, number>();
  #leaderlessSinceMs: number | undefined;

  /** `silenceMs` must be longer than two election timeouts. */
  constructor(clock: Clock, silenceMs: number) {
    this.#clock = clock;
    this.#silenceMs = silenceMs;
  }

  noteHeard(from: VoterId): void {
    this.#heardAtMs.set(from, this.#clock.monotonicMs());
  }

  noteLeader(isKnown: boolean): void {
    if (isKnown) this.#leaderlessSinceMs = undefined;
    else this.#leaderlessSinceMs ??= this.#clock.monotonicMs();
  }

  /**
   * Returns an error if too many voters are silent. Returns none just after the leader is lost, because followers do
   * not send to each other while they have a leader.
   */
  findMajorityError(self: VoterId, members: readonly Member[]): NoMajorityError | undefined {
    const sinceMs = this.#clock.monotonicMs() - this.#silenceMs;
    if (this.#leaderlessSinceMs === undefined || this.#leaderlessSinceMs > sinceMs) return undefined;
    const voters = members.filter(({ role }) => role === "voter");
    // Learners do not campaign, so they cannot detect missing voters.
    if (!voters.some(({ id }) => id === self)) return undefined;
    const missing = voters.filter(({ id }) => id !== self && (this.#heardAtMs.get(id) ?? -Infinity) < sinceMs);
    if (2 * missing.length < voters.length) return undefined;
    const names = (some: readonly Member[]) => some.map(({ node }) => node).sort();
    return new NoMajorityError(names(voters.filter((voter) => !missing.includes(voter))), names(missing));
  }
}
