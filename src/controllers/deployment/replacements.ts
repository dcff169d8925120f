/** The working pods that a Deployment's next step ends before their successors run. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { podFromTemplate } from "../pod-from-template.ts";
import { type Replacement, waitsForSuccessor } from "../replacement.ts";
import { rolloutLimits } from "./limits.ts";
import type { DeploymentPlan, DeploymentSnapshot } from "./plan.ts";
import { splitCurrentAndOldSets } from "./revisions.ts";
import { isRescaled } from "./scaling.ts";

/**
 * Lists all working old pods, because the ReplicaSet chooses which of them ends. `unknown`: the successors' ReplicaSet
 * must be created first. Its uid names their pinned builds, and `rollout undo` needs its revision.
 */
export function listReplacements(
  { deployment, sets }: DeploymentSnapshot,
  { change }: DeploymentPlan,
  pods: readonly Pod[],
): readonly Replacement[] | "unknown" {
  const { paused, replicas, strategy } = deployment.spec;
  const onlyScales = paused === true || (strategy.type === "RollingUpdate" && isRescaled(deployment, sets));
  const { maxSurge, minAvailable } = rolloutLimits(deployment);
  // With surge, new pods prove themselves before the last old ones end, unless all may be unavailable.
  if (onlyScales || replicas === 0 || (maxSurge > 0 && minAvailable > 0)) return [];
  const { current, old } = splitCurrentAndOldSets(deployment, sets);
  if (!change.some(({ set, replicas }) => set !== current && replicas < set.spec.replicas)) return [];
  const active = new Set(old.filter(({ spec }) => spec.replicas > 0).map(({ metadata }) => metadata.uid));
  const working = pods.filter(
    (pod) => active.has(controllerOf(pod)?.uid) && waitsForSuccessor(pod, deployment.status.conditions),
  );
  if (working.length === 0) return [];
  if (current === undefined) return "unknown";
  const next = podFromTemplate(current, current.spec.template, current.metadata.name);
  const version = templateVersion(current.spec.template);
  return working.map((pod) => ({ old: pod, next, version }));
}
