/** The limits that a rollout's state sets for the workload's own controller: which member gets which version. Pure. */

import type { RolloutHours } from "../../contract/hours.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { ClosedFor } from "../../contract/stages/switch-hours.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { oneStage } from "../../contract/stages/terms.ts";
import type { Trial } from "../../contract/trial.ts";
import { fallbackVersionOf } from "./plan.ts";

export interface RolloutLimits {
  /** The versions that new pods may still get. Their revisions must not be deleted. */
  readonly versions: ReadonlySet<string>;
  readonly good: string | undefined;
  /** Versions that were replaced before they passed their rollout. */
  readonly abandoned: readonly string[];
  readonly hours: RolloutHours | undefined;
  readonly maxUnavailable?: RolloutSettings["maxUnavailable"];
  /** Whether the rollout is in progress or about to be rolled back. It then enforces its own deadline. */
  readonly isProgressing: boolean;
  /** How many boards or pods may run the current version. */
  readonly admitted: number;
  /** Returns the version that the member should run. `hasCurrent`: it already has a pod of the current version. */
  targetOf(member: string, hasCurrent: boolean): string;
  /** Returns the version that a board or pod runs until the rollout reaches it. */
  fallbackOf(member: string): string;
  /** Whether this version is abandoned on the member. Its pod is then replaced at any hour, even during a pause. */
  isGivenUp(member: string, version: string): boolean;
  /** Whether a failure of this version on this member is not yet recorded. The pod must stay until it is. */
  awaitsVerdict(member: string, version: string): boolean;
  /** Whether the member has given its place in the current stage to another. It is told the version, but keeps its pod. */
  isPassedOver(member: string): boolean;
  /** Whether a rollout has begun with this version, and has not found it good. */
  isUnderTest(version: string): boolean;
  /** Whether the policy has stages of its own. */
  readonly hasStages: boolean;
  /** Whether working pods must not be replaced. */
  readonly isHalted: boolean;
  /** Whether a person has paused the rollout. Only that also halts the boards that move to a pin. */
  readonly isPaused: boolean;
  /** Returns the automatic rollback settings for a pod of this version; undefined if automatic rollback is off. */
  trialOf(version: string, isPinned: boolean): Trial | undefined;
}

/** The limits of a rollout, plus a check of whether a board's pods may be replaced at the current time. */
export interface TimedLimits extends RolloutLimits {
  readonly closedFor: ClosedFor;
}

export function buildRolloutLimits(status: RolloutStatus, terms: RolloutSettings): RolloutLimits {
  const { version, good, phase, stages = [], failures = [], abandoned = [] } = status;
  const isOpen = good === undefined || good === version;
  const isHalted = terms.isPaused || (!isOpen && (phase === "Stopped" || terms.missingPolicy !== undefined));
  const admitted = new Set(stages.flatMap(({ members = [] }) => members));
  const passedOver = new Set(stages.flatMap((stage) => stage.passedOver ?? []));
  const isUnproved = (of: string) => (of === version && !isOpen) || abandoned.includes(of);
  const failed = new Map(failures.map((failure) => [`${failure.member} ${failure.version}`, failure]));
  const returnsTo = (member: string, from: string) => failed.get(`${member} ${from}`)?.returnsTo;
  const targetOf = (member: string, hasCurrent: boolean): string => {
    const gets = isOpen || hasCurrent || (admitted.has(member) && !isHalted);
    return returnsTo(member, version) ?? (gets ? version : (fallbackVersionOf(status, member) ?? version));
  };
  return {
    versions: new Set(
      [version, good, status.earlier, ...failures.map((each) => each.returnsTo)].flatMap((one) => one ?? []),
    ),
    good,
    abandoned,
    hours: terms.hours,
    maxUnavailable: terms.maxUnavailable,
    isProgressing: phase === "Progressing" || (phase === "Stopped" && !isOpen && terms.goesBack),
    admitted: isOpen ? Number.POSITIVE_INFINITY : admitted.size,
    hasStages: terms.stages !== oneStage,
    isHalted,
    isPassedOver: (member) => passedOver.has(member),
    isUnderTest: (of) => good !== undefined && isUnproved(of),
    isPaused: terms.isPaused,
    targetOf,
    fallbackOf: (member) => fallbackVersionOf(status, member) ?? version,
    // Replacing an abandoned version with another untested version must still wait for the time window.
    isGivenUp: (member, of) =>
      returnsTo(member, of) !== undefined ||
      (abandoned.includes(of) && (isOpen || targetOf(member, false) !== version)),
    awaitsVerdict: (member, of) => of === version && phase !== "Stopped" && !failed.has(`${member} ${of}`),
    trialOf: (of, isPinned) => {
      if (!terms.goesBack) return undefined;
      return isUnproved(of) && !isPinned ? { deadlineSeconds: terms.deadlineSeconds } : {};
    },
  };
}
