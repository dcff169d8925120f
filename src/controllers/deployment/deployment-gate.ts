import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { WorkloadGate } from "../workload-gate.ts";
import type { Sizes } from "./sizes.ts";

export interface DeploymentGate extends WorkloadGate {
  /** Whether the rollout is waiting on purpose, so that `progressDeadlineSeconds` does not apply. */
  readonly suspendsDeadline: boolean;
  /** Whether this old ReplicaSet is scaled down before the others. */
  emptiesFirst(set: ReplicaSet): boolean;
  /** The sizes that the ReplicaSets may have now. */
  limit(step: StrategyStep): Sizes;
}

/** The sizes that a Deployment's strategy alone would give its ReplicaSets. */
export interface StrategyStep {
  readonly current: ReplicaSet;
  readonly old: readonly ReplicaSet[];
  readonly sizes: Sizes;
  /** Whether the ReplicaSets are being resized because `spec.replicas` has changed. */
  readonly isRescaling: boolean;
}
