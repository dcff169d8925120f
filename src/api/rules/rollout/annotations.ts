/** The annotations by which a workload asks for a careful rollout, and those that the fleet sets for it. */

/** The name of a RolloutPolicy. */
export const policyAnnotation = "bramble.io/rollout-policy";
/** `"true"`: a version that fails is undone. */
export const autoRollbackAnnotation = "bramble.io/auto-rollback";
/** Set by the fleet when it has put the last good template back: which version failed, and why. */
export const undoneAnnotation = "bramble.io/undone";
