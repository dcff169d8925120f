/** A gate holds the limits that a staged rollout sets for the workload's own controller. Pure. */

import type { RolloutHours } from "../../contract/hours.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { ClosedFor } from "../../contract/stages/switch-hours.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import type { Trial } from "../../contract/trial.ts";
import { fallbackVersionOf } from "./plan.ts";

export interface Gate {
  /** The versions that members may still get. Their revisions must not be deleted. */
  readonly versions: ReadonlySet<string>;
  readonly good: string | undefined;
  /** Versions that were replaced before they passed their rollout. */
  readonly abandoned: readonly string[];
  readonly hours: RolloutHours | undefined;
  /** Whether the rollout has its own deadline, and is either waiting deliberately or about to be undone. */
  readonly isProgressing: boolean;
  /** How many members may have the current version. */
  readonly admitted: number;
  /** Returns the version that the member should run. `hasCurrent`: it already has a pod of the current version. */
  targetOf(member: string, hasCurrent: boolean): string;
  /** The version that the member runs until its turn comes. */
  fallbackOf(member: string): string;
  /** Whether the member's pod of this version is abandoned, and so replaced at any hour, even during a pause. */
  isGivenUp(member: string, version: string): boolean;
  /** Whether a failure of this version on this member is not yet recorded. The pod must stay until it is. */
  awaitsVerdict(member: string, version: string): boolean;
  /** Whether working pods must not be replaced. */
  readonly isHalted: boolean;
  /** The trial settings for a pod of this version; undefined if the workload has no automatic rollback. */
  trialOf(version: string): Trial | undefined;
}

/** A gate that also checks the switch hours against the current time. */
export interface TimedGate extends Gate {
  readonly closedFor: ClosedFor;
}

export function buildGate(status: RolloutStatus, terms: RolloutSettings): Gate {
  const { version, good, phase, stages = [], failures = [], abandoned = [] } = status;
  const isOpen = good === undefined || good === version;
  const isHalted = terms.isPaused || (!isOpen && (phase === "Stopped" || terms.missingPolicy !== undefined));
  const admitted = new Set(stages.flatMap(({ members = [] }) => members));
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
    isProgressing: phase === "Progressing" || (phase === "Stopped" && !isOpen && terms.goesBack),
    admitted: isOpen ? Number.POSITIVE_INFINITY : admitted.size,
    isHalted,
    targetOf,
    fallbackOf: (member) => fallbackVersionOf(status, member) ?? version,
    // An abandoned version that is replaced by another untested version still waits for the switch hours.
    isGivenUp: (member, of) =>
      returnsTo(member, of) !== undefined ||
      (abandoned.includes(of) && (isOpen || targetOf(member, false) !== version)),
    awaitsVerdict: (member, of) => of === version && phase !== "Stopped" && !failed.has(`${member} ${of}`),
    trialOf: (of) => {
      if (!terms.goesBack) return undefined;
      const isUnproved = (of === version && !isOpen) || abandoned.includes(of);
      return isUnproved ? { deadlineSeconds: terms.deadlineSeconds } : {};
    },
  };
}
