/** Decides whether a standby may promote its copies, by the leader's rules, and derives the plans for that. Pure. */

import type { CopyPlan, SitePromotion } from "../../../contract/copy-plan.ts";
import type { CopyReport } from "../../../contract/copy-report.ts";
import type { ClaimProblem } from "../../../contract/standby-claims.ts";
import { stateOf } from "../../../contract/volume-state.ts";

/** The `round` of the standby's own stage `choosing`. No round of the leader has it, so it answers none of them. */
export const ownRound = -1;

/** The standby's knowledge of its copy of one volume. */
export interface StandbyCopy {
  readonly report: CopyReport;
  /** The promotion that the board has recorded, and the same once it is complete. */
  readonly promoted: SitePromotion | undefined;
  readonly completed: SitePromotion | undefined;
  /** Whether the copy got stale while the holder was alive, and so lacks more changes than the claim accepts. */
  readonly isBehind: boolean;
  /** Whether a pass has arrived since this process started. */
  readonly hasRecentPass: boolean;
  readonly hasOldData: boolean | undefined;
}

export interface StandbyMember {
  readonly name: string;
  readonly claim: { readonly name: string };
  readonly plan: CopyPlan;
  /** Undefined while the board's record of the volume is damaged. */
  readonly copy: StandbyCopy | undefined;
  /** The other volumes whose copies are from the same moment. */
  readonly sameMoment: readonly string[];
}

/** Returns why `board` may not promote the copies of these volumes, which all name it as the standby of one pod. */
export function findPromotionProblem(members: readonly StandbyMember[], board: string): ClaimProblem | undefined {
  const claims = members.map(({ claim }) => claim.name);
  const absent = members.flatMap(({ plan }) => plan.group?.claims ?? []).find((claim) => !claims.includes(claim));
  if (absent !== undefined)
    return { reason: "CopyMissing", message: `there is no copy of ${absent}, which belongs to the same pods` };
  const problem =
    findFailingCopy(members, board) ??
    members.map((member) => findCopyProblem(member, board)).find((one) => one !== undefined);
  const isOneMoment = members.every((one) =>
    members.every((other) => one === other || one.sameMoment.includes(other.name)),
  );
  if (problem !== undefined || isOneMoment) return problem;
  const message = `the copies of ${claims.join(", ")} on ${board} are from different moments, until the next update`;
  return { reason: "CopiesApart", message };
}

/** Returns the error with which the board fails to keep or to promote one of the copies. */
export function findFailingCopy(members: readonly StandbyMember[], board: string): ClaimProblem | undefined {
  const failing = members.find(({ copy }) => copy?.report.problem !== undefined);
  if (failing === undefined) return undefined;
  const message = `${board} cannot use its copy of the claim ${failing.claim.name}: ${failing.copy?.report.problem}`;
  return { reason: "CopyFailing", message };
}

function findCopyProblem({ claim, plan, copy }: StandbyMember, board: string): ClaimProblem | undefined {
  const refuse = (reason: string, cause: string) => ({
    reason,
    message: `the copy of the claim ${claim.name} on ${board} ${cause}`,
  });
  const seeClaim = "see the claim's conditions";
  if (plan.asked?.promoteAfterMs === undefined)
    return refuse("PromotionNotAllowed", "may not be promoted automatically: give the claim bramble.io/promote-after");
  if (copy?.hasOldData === true)
    return refuse("OldDataInPlace", "cannot be promoted while older data is in its place: see bramble volume strays");
  if (copy?.hasOldData === undefined || copy.report.copy?.epoch !== plan.epoch)
    return refuse("CopyMissing", `is not complete yet: ${seeClaim}`);
  const { damage } = copy.report.copy;
  if (damage !== undefined) return refuse("CopyDamaged", `is damaged, until the next update repairs it (${damage})`);
  // The leader's `behind` may be outdated at a site that is cut off, so the board's own observation replaces it.
  const isBehind = copy.isBehind || (plan.behind.includes(board) && !copy.hasRecentPass);
  return isBehind ? refuse("CopyStale", `is stale: ${seeClaim}`) : undefined;
}

/** Returns a problem while a command or the leader works on one of the volumes. No promotion begins then. */
export function findBusyClaim(members: readonly StandbyMember[]): ClaimProblem | undefined {
  const asked = members.find(({ plan }) => plan.standby?.isAsked);
  if (asked !== undefined)
    return { reason: "ClaimBusy", message: `the pod of the claim ${asked.claim.name} was deleted` };
  const busy = members.find(({ plan }) => stateOf(plan).name !== "serving");
  return busy && { reason: "ClaimBusy", message: `the claim ${busy.claim.name} is being moved, saved or restored` };
}

/** The plan under which the standby takes no more passes, and checks its copy. */
export function planOwnChoosing(plan: CopyPlan): CopyPlan {
  return { ...plan, stage: "choosing", moveTo: undefined, round: ownRound };
}

/** The plan that the site's boards follow between a takeover and its adoption. The former source keeps a copy. */
export function planAfterTakeover(plan: CopyPlan, standby: string): CopyPlan {
  const { boards = [] } = plan.asked ?? {};
  const mayKeepCopy = boards.length === 0 || boards.includes(plan.source);
  return {
    ...plan,
    source: standby,
    epoch: plan.epoch + 1,
    keepers: [...plan.keepers.filter((keeper) => keeper !== standby), ...(mayKeepCopy ? [plan.source] : [])],
    dropped: plan.dropped.filter((board) => board !== plan.source),
    standby: undefined,
    // A move that the leader has planned is about the former source's data, so it must not get the standby's.
    moveTo: undefined,
    stage: stateOf(plan).name === "lastPass" ? "held" : plan.stage,
  };
}
