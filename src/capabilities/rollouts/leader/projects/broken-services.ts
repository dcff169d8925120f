/** Keeps a board's past by service, so that one service that does not work neither fails a revision nor excuses another. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { type Pasts, probationMs, steadyInMs } from "#controllers/daemon-set/board-pasts.ts";
import type { DaemonSetPlan } from "#controllers/daemon-set/plan.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { type BrokenServices, partsOf, serviceOfPod } from "../../contract/projects/board-copies.ts";
import { countCrashes } from "../../contract/projects/copy-status.ts";
import { copyMark } from "../../contract/projects/membership.ts";
import type { Project } from "../../contract/projects/project.ts";

export interface BrokenServicesPlan {
  readonly entries: Project["status"]["brokenServices"];
  /** The boards that the planner takes for broken, although some of their services work. */
  readonly working: readonly string[];
  /** The plan's pasts, in which a board is broken if a revision has left it only services that were broken. */
  readonly pasts: Pasts;
  readonly recheckMs: number | undefined;
}

/** The planner decides whether a board's trouble is its own. This finds the services that have it, and sees them recover. */
export function planBrokenServices(
  { boards, pasts }: DaemonSetPlan,
  before: BrokenServices,
  nowMs: number,
): BrokenServicesPlan {
  const working: string[] = [];
  const amended = new Map(pasts);
  const waitsMs: (number | undefined)[] = [];
  const entries = boards.flatMap(({ name: board, live: [copy], away, placement }) => {
    const known = placement === "evict" ? [] : (before.get(board) ?? []);
    const isBroken = pasts.get(board)?.type === "broken";
    if (copy === undefined || away || (known.length === 0 && !isBroken))
      return known.length === 0 ? [] : { board, services: [...known] };
    const pods = new Map(
      partsOf(copy)
        .filter(isPodActive)
        .map((pod) => [serviceOfPod(pod), pod]),
    );
    const all = copyMark.read(copy).value?.services ?? [...pods.keys()];
    const services = all.filter((name) => {
      const pod = pods.get(name);
      if (!isBroken && !known.includes(name)) return false;
      const waitMs = pod && recoveredInMs(pod, nowMs);
      waitsMs.push(waitMs || undefined);
      return waitMs !== 0;
    });
    if (isBroken && services.length < all.length && services.some((name) => !known.includes(name))) working.push(board);
    if (services.length === all.length) amended.set(board, { type: "broken" });
    return services.length === 0 ? [] : { board, services };
  });
  return {
    entries: entries.length === 0 ? undefined : entries,
    working,
    pasts: amended,
    recheckMs: shortestWaitMs(waitsMs),
  };
}

/** Time until the pod is known to work, and is not only between two crashes. Undefined if it is not Ready. */
function recoveredInMs(pod: Pod, nowMs: number): number | undefined {
  return isPodReady(pod) && countCrashes(pod) === 0 ? 0 : steadyInMs(pod, probationMs, nowMs);
}
