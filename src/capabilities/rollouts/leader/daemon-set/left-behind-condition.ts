/** Shows the boards that were left behind on the DaemonSet itself, which needs no RolloutState. Pure. */

import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { TurnSubject } from "#controllers/daemon-set/board-turns.ts";
import type { LastingEvents } from "#controllers/lasting-events.ts";
import { epochMs } from "#lib/dates.ts";
import { type LeftBehind, listLeftBehind, summarizeLeftBehind } from "../../contract/left-behind.ts";
import type { RolloutReader } from "../stages/rollout-reader.ts";

/** A DaemonSet's condition, present only while boards are left behind. */
const leftBehindCondition = "BoardsLeftBehind";

function withLeftBehindCondition(
  status: DaemonSetStatus,
  behind: readonly LeftBehind[],
  nowMs: number,
): DaemonSetStatus {
  const [first] = behind;
  if (first !== undefined) {
    const reason = behind.every((each) => each.reason === first.reason) ? first.reason : "SeveralReasons";
    const condition = {
      type: leftBehindCondition,
      status: "True",
      reason,
      message: summarizeLeftBehind(behind),
    } as const;
    return { ...status, conditions: withCondition(status.conditions, condition, formatTime(nowMs)) };
  }
  if (findCondition(status.conditions, leftBehindCondition) === undefined) return status;
  return { ...status, conditions: status.conditions?.filter(({ type }) => type !== leftBehindCondition) };
}

/** The text of an event, because `kubectl describe` shows no conditions of a DaemonSet. Offline, busy or pinned boards are none. */
function describeLastingTrouble(behind: readonly LeftBehind[]): string | undefined {
  const lasting = behind.filter(({ reason }) => !["Offline", "Busy", "Pinned"].includes(reason));
  return lasting.length === 0
    ? undefined
    : `The current version does not run everywhere: ${summarizeLeftBehind(lasting)}`;
}

/** Adds the boards that were left behind to the status, and records an event for them. */
export function reportLeftBehind(
  { informers, clock }: ControllerContext,
  rollouts: RolloutReader,
  { set, owner, pods }: Pick<TurnSubject, "set" | "owner" | "pods">,
  status: DaemonSetStatus,
  events: LastingEvents,
): DaemonSetStatus {
  const nowMs = epochMs(clock.now());
  const behind = listLeftBehind({
    set: { ...set, status },
    nodes: informers.for(nodeResource).cache.list(),
    pods,
    failures: rollouts.findState(owner)?.status.failures,
    isAway: (node) => !isNodeReady(node),
    nowMs,
  });
  events.report(owner, { type: "Warning", reason: leftBehindCondition }, describeLastingTrouble(behind));
  return withLeftBehindCondition(status, behind, nowMs);
}
