/** Keeps the sizes of a Deployment's ReplicaSets within the stages and hours of its rollout. */
import type { Deployment } from "../../../api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "../../../api/kinds/apps/replica-set.ts";
import { presentSizes, type Sizes, sum } from "../../../controllers/deployment/sizes.ts";
import { templateVersion } from "../../../controllers/deployment/template-text.ts";
import type { Gate } from "./stages/gate.ts";

export interface Staging {
  readonly gate: Pick<Gate, "admitted" | "abandoned" | "good" | "isHalted" | "isProgressing" | "versions">;
  /** Whether a board with an old pod is outside its hours for switching. */
  readonly isClosed: boolean;
}

export function versionOf({ spec }: ReplicaSet): string {
  return templateVersion(spec.template);
}

/** Sets of versions that were given up are emptied first. */
export function inEmptyingOrder(old: readonly ReplicaSet[], staging: Staging | undefined): readonly ReplicaSet[] {
  const rank = (set: ReplicaSet) => (staging?.gate.abandoned.includes(versionOf(set)) ? 0 : 1);
  return old.toSorted((one, other) => rank(one) - rank(other));
}

/** `sizes` are those that the strategy alone would choose. `isRescaling`: they follow a change of `replicas`. */
export function stagedSizes(
  { spec: { replicas, strategy } }: Deployment,
  { current, old }: { readonly current: ReplicaSet; readonly old: readonly ReplicaSet[] },
  { sizes, isRescaling }: { readonly sizes: Sizes; readonly isRescaling: boolean },
  { gate, isClosed }: Staging,
): Sizes {
  const active = old.filter((set) => set.spec.replicas > 0);
  const isGoingBack =
    gate.good === versionOf(current) && active.every((set) => gate.abandoned.includes(versionOf(set)));
  const isRecreated = strategy.type === "Recreate";
  const filler = (isRecreated ? active : old).findLast((set) => versionOf(set) === gate.good) ?? active.at(-1);
  if (active.length === 0 || isGoingBack || filler === undefined) return sizes;
  const isHeld = gate.isHalted || isClosed;
  // `Recreate` replaces all pods at once, in the first stage.
  const admitted = isRecreated && gate.admitted > 0 ? replicas : gate.admitted;
  const currentMax = Math.min(replicas, isHeld ? current.spec.replicas : admitted);
  const staged = new Map(isHeld && !isRescaling ? presentSizes([...old, current]) : sizes);
  if (staged.has(current)) staged.set(current, Math.min(staged.get(current) ?? 0, currentMax));
  const missing = replicas - currentMax - sum(old.map((set) => staged.get(set) ?? 0));
  return missing > 0 ? staged.set(filler, (staged.get(filler) ?? 0) + missing) : staged;
}
