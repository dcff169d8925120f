/** Reattaches pods to the board's bridge after their links or the bridge were set down or deleted. */
import { pulseMs } from "#lib/clock.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import type { PodNetwork } from "../ports/network.ts";
import type { PodWorker } from "./pod-worker.ts";

/** Creates the loop that reconnects pods to the bridge. A pod that cannot be reconnected gets its own event. */
export function podLinksPart(workers: ReadonlyMap<string, PodWorker>, network: PodNetwork): Part {
  const disconnected = () =>
    [...workers.values()].filter(({ uid, isAttached }) => isAttached && !network.isAttached(uid));
  let wasBroken = false;
  return {
    name: "pod-links",
    failure: {
      reason: "PodsDisconnected",
      message: "pods of this board have no network",
      remedy: "keep NetworkManager and similar programs away from the interfaces bramble0 and pod*",
      condition: "NetworkUnavailable",
    },
    async reconcile() {
      for (const worker of disconnected()) worker.attachAgain();
      return undefined;
    },
    probe: {
      everyMs: 3 * pulseMs,
      run() {
        // Require two failures in a row: a link also vanishes when its sandbox ends, before the engine reports that.
        const isBroken = disconnected().length > 0;
        const isSure = isBroken && wasBroken;
        wasBroken = isBroken && !isSure;
        return isSure ? "the links of pods to the board's bridge were down or gone" : undefined;
      },
    },
  };
}
