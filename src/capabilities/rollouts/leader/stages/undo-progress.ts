/** Follows a workload on its way back to the good version. The undo is complete only when that version is Ready. Pure. */
import { shortestWaitMs } from "../../../../controllers/earliest.ts";
import { findNotReadyCause, type Member } from "../../contract/stages/member.ts";
import type { Times } from "../../contract/stages/member-times.ts";
import type { RolloutPlan } from "./plan.ts";
import type { WorkloadView } from "./workload.ts";

/** How long a pod must have been Ready. Without a probe, a pod that crashes is Ready for a moment after each start. */
const steadyMsMin = 5_000;

export function withUndoProgress(
  plan: RolloutPlan,
  members: readonly Member[],
  times: ReadonlyMap<string, Times>,
  { versionOf }: Pick<WorkloadView, "versionOf">,
): RolloutPlan {
  const { undoing: cause = "it has failed", ...status } = plan.status;
  if (status.phase !== "Progressing" || status.version !== status.good) return plan;
  const readSteadyMs = ({ name }: Member) => times.get(name)?.steadyMs ?? 0;
  const findDifference = (member: Member): string | undefined => {
    const { pod, old, isAway, isLeft } = member;
    if (old !== undefined && status.abandoned?.includes(versionOf(old) ?? ""))
      return isAway ? "the board is offline, and still has the failed version" : "the failed version is being replaced";
    // A pod of an even earlier version was not touched by the update.
    if (isAway || isLeft || (pod === undefined && old !== undefined) || readSteadyMs(member) >= steadyMsMin)
      return undefined;
    const obstacle = findNotReadyCause(member, status.version);
    return obstacle ? `the earlier version is not Ready: ${obstacle.words}` : "the earlier version is starting";
  };
  const differing = members.filter((member) => findDifference(member) !== undefined);
  // Name a member that is not Ready before one that only has to stay Ready a little longer.
  const first = differing.find((member) => findNotReadyCause(member, status.version)) ?? differing[0];
  if (first === undefined) return { ...plan, status: { ...status, phase: "Undone", message: cause } };
  const where = first.node === undefined ? "" : `on ${first.node.metadata.name}, `;
  const message = `the update is being undone (${cause}); ${where}${findDifference(first)}`;
  const starting = differing.filter((member) => member.pod !== undefined && !findNotReadyCause(member, status.version));
  const waitsMs = starting.map((member) => steadyMsMin - readSteadyMs(member)).filter((ms) => ms > 0);
  return { ...plan, status: { ...status, undoing: cause, message }, recheckMs: shortestWaitMs(waitsMs) };
}
