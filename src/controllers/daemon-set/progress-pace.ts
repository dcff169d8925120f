/**
 * Limits how often a DaemonSet's status is written during a rollout. Each replaced pod changes the counts up to three
 * times, and each change would be a replicated write.
 */
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { sameJson } from "#lib/same-json.ts";

export const progressEveryMs = 1_000;

export class ProgressPace {
  /** When the status of each set with a rollout under way was last written, by the set's key. */
  readonly #writtenMs = new Map<string, number>();

  /** Returns how long `next` must wait. If that is 0, the caller writes it. */
  waitMs(key: string, stored: DaemonSetStatus, next: DaemonSetStatus, monotonicMs: number): number {
    if (sameJson(stored, next)) return 0;
    const dueMs = (this.#writtenMs.get(key) ?? Number.NEGATIVE_INFINITY) + progressEveryMs;
    if (monotonicMs < dueMs && isMereProgress(stored, next)) return dueMs - monotonicMs;
    if (isUnderWay(next)) this.#writtenMs.set(key, monotonicMs);
    else this.forget(key);
    return 0;
  }

  forget(key: string): void {
    this.#writtenMs.delete(key);
  }
}

/** The beginning and the end of a rollout never wait, nor does a condition. */
function isMereProgress(stored: DaemonSetStatus, next: DaemonSetStatus): boolean {
  const news = (status: DaemonSetStatus) => [
    status.observedGeneration,
    status.desiredNumberScheduled,
    status.collisionCount,
    status.conditions,
    status.boards?.broken,
    status.boards?.refused,
  ];
  return isUnderWay(stored) && isUnderWay(next) && sameJson(news(stored), news(next));
}

function isUnderWay({ desiredNumberScheduled, updatedNumberScheduled, numberAvailable }: DaemonSetStatus): boolean {
  return updatedNumberScheduled !== desiredNumberScheduled || numberAvailable !== desiredNumberScheduled;
}
