/**
 * Waits until clients no longer use a pod before its containers are stopped. Otherwise their last requests would fail.
 */
import { type Clock, delay } from "#lib/clock.ts";
import type { AgentContext } from "../agent-context.ts";

/**
 * Additional time for other boards: they receive the change up to half a second later, and may be slower to update
 * their rules.
 */
const otherBoardsMs = 2_000;
/** Longest wait, because a pod must be able to end even if no leader updates the endpoints. */
const waitMsMax = 10_000;

/** Waits until clients stop using the pod, for at most half the grace period. Returns at once if it is not an endpoint. */
export async function drainClients(
  uid: string,
  graceMs: number,
  { leavesServices, clock }: Pick<AgentContext, "leavesServices" | "clock">,
): Promise<void> {
  const left = leavesServices(uid);
  if (left === undefined) return;
  const beganMs = clock.monotonicMs();
  const othersHaveHeard = left.then(() => {
    // Wait longer if the endpoint's removal was slow to reach this board: it may be slow to reach others too.
    const tookMs = clock.monotonicMs() - beganMs;
    return delay(clock, Math.max(otherBoardsMs, 2 * tookMs));
  });
  await waitAtMost(Math.min(waitMsMax, graceMs / 2), othersHaveHeard, clock);
}

/** Waits for `turn`, but no longer than `timeoutMs`. */
export async function waitAtMost(timeoutMs: number, turn: Promise<unknown>, clock: Clock): Promise<void> {
  const { promise: isOver, resolve } = Promise.withResolvers<void>();
  const cancel = clock.after(Math.max(0, timeoutMs), resolve);
  await Promise.race([turn, isOver]);
  cancel();
}
