/** Decides which pods of a service get its order to restart now, and which are asked first. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { explainBusyPod, readStopAnswer } from "#capabilities/rollouts/contract/not-now.ts";

export interface RestartFacts {
  /** The pods that lack the order. */
  readonly waiting: readonly Pod[];
  /** How many more working pods may restart now. */
  readonly turns: number;
  /** Whether the pod's board is pinned, or could not follow the order now. */
  isLeftOut(pod: Pod): boolean;
  /** Whether the pod's container may say "not now". */
  hasSay(pod: Pod): boolean;
}

/** A pod without a step waits unasked, so that its yes is fresh when its turn comes. */
export function planRestarts({ waiting, turns, isLeftOut, hasSay }: RestartFacts): ReadonlyMap<Pod, "ask" | "order"> {
  const steps = new Map<Pod, "ask" | "order">();
  let left = turns;
  for (const pod of waiting) {
    if (isLeftOut(pod)) continue;
    // A busy pod passes its turn on.
    if (hasSay(pod) && explainBusyPod(pod) !== undefined) steps.set(pod, "ask");
    else if (left > 0 || !isPodReady(pod)) {
      if (isPodReady(pod)) left -= 1;
      steps.set(pod, hasSay(pod) && readStopAnswer(pod) === undefined ? "ask" : "order");
    }
  }
  return steps;
}
