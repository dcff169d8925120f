/** Divides a rollout's boards or pods among its stages, and decides whether a stage has passed. Pure. */

import { isNodeReady, type Node } from "../../../../api/kinds/node.ts";
import { isPodReady, isTerminating } from "../../../../api/kinds/pod-state.ts";
import { resolvePercent } from "../../../../api/meta/int-or-string.ts";
import { matchesLabelSelector } from "../../../../api/selectors/label-selector.ts";
import { defaultWaitSeconds, type RolloutStage } from "../rollout-policy.ts";
import type { Member } from "./member.ts";
import type { Times } from "./member-times.ts";

/** Time allowed for a reconnected board to report what happened while it was away. */
const settleMs = 5_000;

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
      (pod !== undefined && chosen.has(name)) ||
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

export interface Trial {
  /** The stage's members, without those where the version has failed. */
  readonly members: readonly Member[];
  readonly times: ReadonlyMap<string, Times>;
  /** How long each pod must be Ready without a restart. */
  readonly steadyMs: number;
  readonly deadlineMs: number;
}

export interface StageProgress {
  /** The number of members whose pod has been Ready without a restart for long enough. */
  readonly proved: number;
  /** Connected members that have no Ready pod of the version. */
  readonly pending: readonly Member[];
  /** Members that went offline with the new version, perhaps because of it. The stage waits until the deadline. */
  readonly awaited: readonly Member[];
  /** Time until the next member passes or reaches its deadline; undefined if no member is waiting for a timer. */
  readonly recheckMs: number | undefined;
}

export function measureStageProgress({ members, times, steadyMs, deadlineMs }: Trial): StageProgress {
  let proved = 0;
  const pending: Member[] = [];
  const awaited: Member[] = [];
  const waitsMs: number[] = [];
  for (const member of members) {
    const { pod, old, isAway, isLeft } = member;
    const time = times.get(member.name) ?? { steadyMs: 0, presenceMs: 0 };
    if (isAway) {
      // `steadyMs` keeps growing while the board is disconnected, so subtract that time.
      const wasProved = pod !== undefined && time.steadyMs - time.presenceMs >= Math.max(steadyMs, settleMs);
      const isSuspect = pod !== undefined || (old !== undefined && isTerminating(old));
      if (!isSuspect || wasProved || time.presenceMs >= deadlineMs) continue;
      awaited.push(member);
      waitsMs.push(deadlineMs - time.presenceMs);
    } else if (pod !== undefined && isPodReady(pod)) {
      const leftMs = Math.max(steadyMs - time.steadyMs, settleMs - time.presenceMs);
      if (leftMs > 0) waitsMs.push(leftMs);
      else proved += 1;
    } else if (!isLeft || old !== undefined) pending.push(member);
  }
  return { proved, pending, awaited, recheckMs: waitsMs.length === 0 ? undefined : Math.min(...waitsMs) };
}

export function stageWaitSeconds({ waitSeconds = defaultWaitSeconds }: RolloutStage): number {
  return waitSeconds;
}

/** Whether the stage tolerates this many failures. It never tolerates a failure on all of its members. */
export function toleratesFailures({ maxFailures = 0 }: RolloutStage, failures: number, members: number): boolean {
  return failures === 0 || (failures < members && failures <= (resolvePercent(maxFailures, members, "down") ?? 0));
}
