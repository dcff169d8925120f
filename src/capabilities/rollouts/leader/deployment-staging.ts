/** Keeps the sizes of a Deployment's ReplicaSets within the stages and hours of its rollout. */

import type { Deployment } from "../../../api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "../../../api/kinds/apps/replica-set.ts";
import type { StrategyStep } from "../../../controllers/deployment/gate.ts";
import { currentSizes, type Sizes, sum } from "../../../controllers/deployment/sizes.ts";
import { templateVersion } from "../../../controllers/deployment/template-text.ts";
import type { Gate } from "./stages/gate.ts";

export function replicaSetVersion({ spec }: ReplicaSet): string {
  return templateVersion(spec.template);
}

/** Limits the ReplicaSets' sizes to the stage. `isClosed`: an old pod's board is outside its update time window. */
export function limitSizesToStage(
  { spec: { replicas, strategy } }: Deployment,
  { current, old, sizes, isRescaling }: StrategyStep,
  gate: Gate,
  isClosed: boolean,
): Sizes {
  const active = old.filter((set) => set.spec.replicas > 0);
  const isGoingBack =
    gate.good === replicaSetVersion(current) && active.every((set) => gate.abandoned.includes(replicaSetVersion(set)));
  const isRecreated = strategy.type === "Recreate";
  const filler = (isRecreated ? active : old).findLast((set) => replicaSetVersion(set) === gate.good) ?? active.at(-1);
  if (active.length === 0 || isGoingBack || filler === undefined) return sizes;
  const isHeld = gate.isHalted || isClosed;
  // `Recreate` replaces all pods at once, in the first stage.
  const admitted = isRecreated && gate.admitted > 0 ? replicas : gate.admitted;
  const currentMax = Math.min(replicas, isHeld ? current.spec.replicas : admitted);
  const staged = new Map(isHeld && !isRescaling ? currentSizes([...old, current]) : sizes);
  if (staged.has(current)) staged.set(current, Math.min(staged.get(current) ?? 0, currentMax));
  const missing = replicas - currentMax - sum(old.map((set) => staged.get(set) ?? 0));
  return missing > 0 ? staged.set(filler, (staged.get(filler) ?? 0) + missing) : staged;
}
