/** A connected board whose release is too old for the fleet. It gets no slice, so its state is unknown, as if it were offline. */
import type { Node } from "../kinds/node.ts";
import { findCondition } from "../meta/condition.ts";

/** The reasons of its `Ready` condition, by the status that the board has last reported. */
export const outdatedReasons = { ready: "OutdatedRelease", notReady: "OutdatedReleaseWhileNotReady" } as const;

export function isOutdated({ status }: Node): boolean {
  const reason = findCondition(status.conditions, "Ready")?.reason;
  return reason === outdatedReasons.ready || reason === outdatedReasons.notReady;
}
