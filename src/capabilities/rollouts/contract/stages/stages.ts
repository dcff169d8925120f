/** Divides a rollout's boards or pods among its stages. Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { defaultWaitSeconds, type RolloutStage } from "../rollout-policy.ts";
import { canTest, type Member } from "./member.ts";

export interface Choice {
  /** The members that are in no earlier stage, in the order in which they are chosen. */
  readonly free: readonly Member[];
  readonly total: number;
  /** The names of the boards or pods that were already chosen for this stage. */
  readonly chosen: ReadonlySet<string>;
  /** Those of `chosen` that have given their place to another. */
  readonly passedOver?: readonly string[] | undefined;
  readonly hasPassed: boolean;
  /** Whether the member has been away for so long that another may stand in for it. Without this, none does. */
  readonly isLongAway?: ((member: Member) => boolean) | undefined;
}

/**
 * Chooses the boards or pods of a stage. With a `count`, a board that goes offline before its update is replaced. A
 * board that cannot test the version takes up no place, but stays in the stage that has chosen it. The only board of a
 * stage gets a stand-in if it vanishes with the version. The stand-in gets none, because the version may be the cause.
 */
export function chooseStageMembers(
  stage: RolloutStage,
  { free, total, chosen, passedOver, hasPassed, isLongAway }: Choice,
): readonly Member[] {
  const { nodeSelector, count } = stage;
  const matching = free.filter(
    ({ name, node, pod }) =>
      nodeSelector === undefined ||
      // A StatefulSet's member has no board while its pod is being replaced.
      (chosen.has(name) && (pod !== undefined || node === undefined)) ||
      matchesLabelSelector(nodeSelector, node?.metadata.labels),
  );
  if (count === undefined || count === "100%") return matching;
  if (hasPassed) return matching.filter(({ name }) => chosen.has(name));
  const placed = chosen.difference(new Set(passedOver));
  const hasBegun = (member: Member) => placed.has(member.name) && hasStartedUpdating(member);
  const rank = (member: Member): number => {
    if (hasBegun(member)) return 0;
    if (placed.has(member.name) && !member.isAway) return 1;
    if (member.pod !== undefined) return 2;
    return member.isAway ? 6 : member.isLeft ? 5 : member.isImpaired ? 4 : 3;
  };
  const testers = matching.filter(canTest).sort((one, other) => rank(one) - rank(other));
  const begun = testers.filter(hasBegun);
  const hasStandIn =
    isLongAway !== undefined && hasOnePlace(stage, total) && (begun.length > 1 || begun.some(isLongAway));
  const taken = new Set(testers.slice(0, hasStandIn ? 2 : resolvePercent(count, total, "up")));
  // Without a board that can test it, the version may be the repair of any other.
  const takesAll = !testers.some(({ isAway, pod }) => !isAway || pod !== undefined);
  return matching.filter((member) => (canTest(member) ? taken.has(member) : takesAll || chosen.has(member.name)));
}

/**
 * Chooses the Deployment replicas of a stage, in order. A stage with a selector gets one replica per old pod on its
 * boards when it begins, or one replica if those boards have no old pod but could run one.
 */
export function chooseStageReplicas(
  stage: RolloutStage,
  { free, total, chosen }: Choice,
  hosts: readonly Node[],
): readonly Member[] {
  const { nodeSelector, count = "100%" } = stage;
  const sizeMax = resolvePercent(count, total, "up") ?? total;
  if (nodeSelector === undefined) return free.slice(0, sizeMax);
  const there = free.filter(
    ({ node, old, isAway }) => old && !isAway && matchesLabelSelector(nodeSelector, node?.metadata.labels),
  );
  const size = chosen.size || there.length || Number(nodesMatchingStage(stage, hosts).some(isNodeReady));
  return free.slice(0, Math.min(size, sizeMax));
}

export function nodesMatchingStage({ nodeSelector }: RolloutStage, hosts: readonly Node[]): readonly Node[] {
  return hosts.filter(({ metadata }) => matchesLabelSelector(nodeSelector, metadata.labels));
}

export function hasOnePlace({ count = "100%" }: RolloutStage, total: number): boolean {
  return resolvePercent(count, total, "up") === 1;
}

export function hasStartedUpdating({ pod, old }: Member): boolean {
  return pod !== undefined || old === undefined || isTerminating(old);
}

export function stageWaitSeconds({ waitSeconds = defaultWaitSeconds }: RolloutStage): number {
  return waitSeconds;
}
