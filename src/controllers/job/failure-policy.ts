/** Decides how a failed pod affects its Job: the first matching rule of `podFailurePolicy` applies. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { PodFailurePolicyRule } from "#api/kinds/batch/job-spec.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isDisrupted } from "#api/kinds/pod-disruption.ts";

export interface FailureVerdict {
  /** Whether the failure counts towards the limits. */
  readonly isCounted: boolean;
  readonly failsIndex: boolean;
  /** Why the whole Job fails because of the pod. */
  readonly failsJob?: string;
}

const ignored: FailureVerdict = { isCounted: false, failsIndex: false };
const counted: FailureVerdict = { isCounted: true, failsIndex: false };

/**
 * Applies the first matching rule of `podFailurePolicy`. Without one, a pod that was evicted or lost with its board
 * does not count as a failure: boards lose power so often that such pods would use up the limits.
 */
export function applyPodFailurePolicy({ spec }: Job, pod: Pod): FailureVerdict {
  for (const [index, rule] of (spec.podFailurePolicy?.rules ?? []).entries()) {
    const cause = describeRuleMatch(rule, pod);
    if (cause === undefined) continue;
    switch (rule.action) {
      case "Ignore":
        return ignored;
      case "Count":
        return counted;
      case "FailIndex":
        return { isCounted: true, failsIndex: true };
      case "FailJob":
        return { ...counted, failsJob: `${cause} matching FailJob rule at index ${index}` };
    }
  }
  return isDisrupted(pod) ? ignored : counted;
}

/** Describes the exit code or condition that matches the rule, in Kubernetes' words; undefined without a match. */
function describeRuleMatch({ onExitCodes, onPodConditions = [] }: PodFailurePolicyRule, pod: Pod): string | undefined {
  const { metadata, status } = pod;
  const name = `${metadata.namespace}/${metadata.name}`;
  if (onExitCodes !== undefined) {
    const { containerName, operator, values } = onExitCodes;
    for (const { name: container, state } of [
      ...(status.containerStatuses ?? []),
      ...(status.initContainerStatuses ?? []),
    ]) {
      const exitCode = state.terminated?.exitCode ?? 0;
      if (exitCode === 0 || (containerName !== undefined && containerName !== container)) continue;
      if (values.includes(exitCode) === (operator === "In"))
        return `Container ${container} for pod ${name} failed with exit code ${exitCode}`;
    }
    return undefined;
  }
  const condition = (status.conditions ?? []).find((one) =>
    onPodConditions.some((pattern) => pattern.type === one.type && pattern.status === one.status),
  );
  return condition && `Pod ${name} has condition ${condition.type}`;
}
