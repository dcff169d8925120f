/** Divides a rollout's boards or pods among its stages. Pure. */

import { isNodeReady, type Node } from "../../../../api/kinds/node.ts";
import { isTerminating } from "../../../../api/kinds/pod-state.ts";
import { resolvePercent } from "../../../../api/meta/int-or-string.ts";
import { matchesLabelSelector } from "../../../../api/selectors/label-selector.ts";
import { defaultWaitSeconds, type RolloutStage } from "../rollout-policy.ts";
import type { Member } from "./member.ts";

export interface Choice {
  /** The members that are in no earlier stage, in the order in which they are chosen. */
  readonly free: readonly Member[];
  readonly total: number;
  /** The names of the boards or pods that were already chosen for this stage. */
  readonly chosen: ReadonlySet<string>;
  readonly hasPassed: boolean;
}

/** Chooses the boards or pods of a stage. With a `count`, a board that goes offline before its update is replaced. */
export function chooseStageMembers(
  { nodeSelector, count }: RolloutStage,
  { free, total, chosen, hasPassed }: Choice,
): readonly Member[] {
  const matching = free.filter(
    ({ name, node, pod }) =>
      nodeSelector === undefined ||
      // A StatefulSet's member has no board while its pod is being replaced.
      (chosen.has(name) && (pod !== undefined || node === undefined)) ||
      matchesLabelSelector(nodeSelector, node?.metadata.labels),
  );
  if (count === undefined || count === "100%") return matching;
  if (hasPassed) return matching.filter(({ name }) => chosen.has(name));
  const rank = (member: Member): number => {
    if (chosen.has(member.name) && (!member.isAway || hasStartedUpdating(member))) return 0;
    if (member.pod !== undefined) return 1;
    return member.isAway ? 4 : member.isLeft ? 3 : 2;
  };
  const taken = new Set(
    matching.toSorted((one, other) => rank(one) - rank(other)).slice(0, resolvePercent(count, total, "up")),
  );
  return matching.filter((member) => taken.has(member));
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

function hasStartedUpdating({ pod, old }: Member): boolean {
  return pod !== undefined || old === undefined || isTerminating(old);
}

export function stageWaitSeconds({ waitSeconds = defaultWaitSeconds }: RolloutStage): number {
  return waitSeconds;
}
