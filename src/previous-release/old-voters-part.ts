/** Reports voters that are too old to run beside this release. In a trial, the new fault makes the board go back. */
import type { Fault } from "#lib/parts/fault.ts";
import { definePart, startLoop } from "#platform/board/board-part.ts";
import { previousRelease } from "./contract/runs-previous-release.ts";
import { hasTooOldVoter } from "./contract/voter-abilities.ts";

const failure: Fault = {
  reason: "VotersTooOld",
  message: `a voter has a release before ${previousRelease}, so upgrade the fleet to ${previousRelease} first`,
  remedy: `run bramble upgrade with the command of release ${previousRelease}, or that release's install.sh on the voter`,
  condition: "Degraded",
};

export const oldVotersPart = definePart({
  name: "old-voters",
  start(context) {
    const { isInStep, slice } = context.desired;
    // A stored slice may be from before the voters' upgrade.
    const isTooOld = () => isInStep.value && hasTooOldVoter(slice.value.objects);
    let isReported = false;
    const reconcile = async () => {
      isReported = isTooOld();
      return { faults: isReported ? [failure] : [] };
    };
    const loop = startLoop({ name: "old-voters", failure, reconcile }, context);
    const follow = () => {
      if (isTooOld() !== isReported) loop.wake();
    };
    isInStep.subscribe(follow);
    slice.subscribe(follow);
    return loop;
  },
});
