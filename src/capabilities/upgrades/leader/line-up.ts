/** Assigns the boards of a new upgrade to stages, and orders them. Pure. */
import type { RolloutStage } from "#capabilities/rollouts/contract/rollout-policy.ts";
import type { Member } from "#capabilities/rollouts/contract/stages/member.ts";
import { chooseStageMembers } from "#capabilities/rollouts/contract/stages/stages.ts";
import { type FleetState, nodeReadiness, restartRank } from "../contract/fleet-state.ts";
import { type UpgradeBoard, type UpgradeStage, votersStage } from "../contract/upgrade-status.ts";

export interface StageAssignment {
  readonly stages: UpgradeStage[];
  readonly boards: readonly UpgradeBoard[];
}

const withoutPods = { pod: undefined, old: undefined, isMissing: false, isLeft: false };

/** Boards in `skip` get a stage, because they may join later. But they neither count for its size nor take a tester's place. */
export function assignStages(
  policyStages: readonly RolloutStage[],
  fleet: FleetState,
  skip: readonly string[] = [],
): StageAssignment {
  const names = [...fleet.nodes.keys()]
    .sort()
    .sort((one, other) => restartRank(one, fleet) - restartRank(other, fleet));
  const plain = names.filter((name) => restartRank(name, fleet) === 0);
  const skipped = new Set(skip);
  const taking = plain.filter((name) => !skipped.has(name));
  let free = [...taking, ...plain.filter((name) => skipped.has(name))].map((name): Member => {
    const node = fleet.nodes.get(name);
    return { name, node, isAway: skipped.has(name) || nodeReadiness(node) !== "ready", ...withoutPods };
  });
  const stages: UpgradeStage[] = [];
  const boards: UpgradeBoard[] = [];
  for (const stage of policyStages) {
    const own = chooseStageMembers(stage, {
      free,
      total: taking.length || plain.length,
      chosen: new Set(),
      hasPassed: false,
    });
    if (own.length === 0) continue;
    free = free.filter((member) => !own.includes(member));
    stages.push({ name: stage.name });
    for (const { name } of own) boards.push({ name, stage: stage.name, state: "Checking", order: 0 });
  }
  for (const name of names.slice(plain.length)) boards.push({ name, stage: votersStage, state: "Checking", order: 0 });
  for (const { name } of free)
    boards.push({ name, state: "Skipped", message: "no stage of the policy includes it", order: 0 });
  return { stages, boards };
}
