/** Reads from the leader's caches the rollout that an update begins: the workload's own, or that of its Project. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { projectOfSet } from "#capabilities/rollouts/contract/projects/membership.ts";
import { type Project, projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { listGlobalServices, listUnappliedServices } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { type RolloutStatus, rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import type { SharedInformers } from "#client/shared-informers.ts";

/** Returns the object that has the policy and the pause, and owns the RolloutState. */
export function findSteering(informers: SharedInformers, workload: Workload): Project | Workload {
  const name = projectOfSet(workload);
  const project = name && informers.for(projectResource).cache.get(`${workload.metadata.namespace}/${name}`);
  return project || workload;
}

export function findRolloutStatus(informers: SharedInformers, workload: Workload): RolloutStatus | undefined {
  const { kind, metadata } = findSteering(informers, workload);
  const key = `${metadata.namespace}/${rolloutStateName(kind, metadata.name)}`;
  const state = informers.for(rolloutStateResource).cache.get(key);
  return state !== undefined && controllerOf(state)?.uid === metadata.uid ? state.status : undefined;
}

/**
 * Whether a change of the Project's services has yet to begin its rollout. An update would join that revision, and be blamed
 * for its failure.
 */
export function hasComingRevision(informers: SharedInformers, project: Project, status: RolloutStatus): boolean {
  const { metadata, spec } = project;
  const sets = informers.for(daemonSetResource).cache;
  const caches = { DaemonSet: sets, Deployment: informers.for(deploymentResource).cache };
  if (listUnappliedServices(project, (kind, name) => caches[kind].get(`${metadata.namespace}/${name}`)).length > 0)
    return true;
  if (spec.current === undefined || templateHash({ spec: spec.current }) !== status.version) return true;
  return listGlobalServices(spec.current.template).some(({ name, version }) => {
    const set = sets.get(`${metadata.namespace}/${name}`);
    return set === undefined || templateHash(set) !== version;
  });
}
