/**
 * A voter without a leader asks the other voters whether it is still a member: it may have been removed while it was
 * offline.
 */
import type { Clock } from "#lib/clock.ts";
import type { ReplicatedStore } from "#replication/ports.ts";

/** The wait before the first request: longer than an election, so that a normal leader change causes none. */
const leaderlessMs = 5_000;
/** The interval between retries. A fleet without a majority cannot answer, perhaps for a long time. */
const againMs = 30_000;

export interface MembershipWatch {
  readonly store: Pick<ReplicatedStore, "onLeadership">;
  readonly clock: Clock;
  /** Asks the other voters whether this one is still a member. Must not reject. */
  readonly ask: () => Promise<void>;
}

/** Calls `ask` repeatedly while there is no known leader. Returns a function that stops watching. */
export function watchMembership({ store, clock, ask }: MembershipWatch): () => void {
  let cancel = () => {};
  let isLeaderless = false;
  let hasEnded = false;
  const askAfter = (delayMs: number) => {
    cancel();
    cancel = clock.after(delayMs, () => void ask().then(() => isLeaderless && !hasEnded && askAfter(againMs)));
  };
  const unsubscribe = store.onLeadership((leadership) => {
    const was = isLeaderless;
    isLeaderless = leadership.role === "follower" && leadership.leader === undefined;
    if (isLeaderless && !was) askAfter(leaderlessMs);
    else if (!isLeaderless) cancel();
  });
  return () => {
    hasEnded = true;
    unsubscribe();
    cancel();
  };
}
