/** Decides for how long a pod stays on the standby that has taken it over, while its volume has not followed. Pure. */

import type { CopyPlan } from "../../contract/copy-plan.ts";
import { stateOf } from "../../contract/volume-state.ts";
import { answerMsMax, type CopyFacts, isReady } from "./facts.ts";
import { findPromotionCandidates } from "./promotion.ts";
import { findStandbyWithPod, listRoles } from "./standby.ts";

/**
 * Whether the standby has the pod, and must be asked for its copy whatever its last report says. That may be from before
 * its site was cut off, where it has since completed or repaired the copy, and promoted it.
 */
export function mustAskStandby(facts: CopyFacts, plan: CopyPlan): boolean {
  const standby = findStandbyWithPod(facts, plan);
  return standby !== undefined && isReady(facts, standby) && facts.hold === undefined;
}

/** Whether the pod stays although it is not on the volume's board, because its takeover is being adopted. */
export function isPodBeingAdopted(facts: CopyFacts, plan: CopyPlan, pod: string | undefined): boolean {
  if (listRoles(facts).some((roles) => roles.pod === pod && roles.holder === plan.source)) return true;
  const standby = plan.standby?.pod === pod ? findStandbyWithPod(facts, plan) : undefined;
  if (standby === undefined) return false;
  if (!isReady(facts, standby)) return true;
  if (stateOf(plan).name !== "choosing") return false;
  return facts.roundMs < answerMsMax || findPromotionCandidates(facts, plan).boards.length > 0;
}
