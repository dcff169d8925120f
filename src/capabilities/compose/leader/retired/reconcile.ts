/**
 * Retires the services that a failed revision has added, deletes what a Project owns when no revision needs it, and releases
 * a retired service that the Project lists again.
 */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { AnyResource, Resource } from "#api/resource.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { listProjectKeys } from "#capabilities/rollouts/contract/projects/membership.ts";
import { type Project, projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { readProjectRevision } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { buildRetiredSelectorPatch } from "#previous-release/contract/retired-selector.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { referToProject } from "../../contract/retirement.ts";
import { chooseUndone, measureUntilSettled, planOwnedObjects } from "./plan.ts";

/** In the order of their deletion. A Service may follow the fate of its Deployment. */
const ownedResources: readonly AnyResource[] = [
  ingressResource,
  serviceResource,
  daemonSetResource,
  deploymentResource,
  networkPolicyResource,
  secretResource,
  configMapResource,
];

/** Debounce time for the pods of a rollout. */
const gatherMs = 1_000;

function listKeysOfPod({ metadata: { namespace, labels } }: ApiObject): string[] {
  return labels?.[podProjectLabel] === undefined ? [] : [`${namespace}/${labels[podProjectLabel]}`];
}

function listOwnerKeys({ object }: { readonly object: ApiObject }): string[] {
  const owner = controllerOf(object);
  return owner?.kind === projectResource.kind ? [`${object.metadata.namespace}/${owner.name}`] : [];
}

const readNeeds = ({ metadata, status }: Project) => [metadata.generation, status.boards?.changing];

export function retiredServicesController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const projects = informers.for(projectResource).cache;
  const pods = informers.for(podResource).cache.indexBy(listKeysOfPod);
  const jobs = informers.for(jobResource).cache.indexBy(listProjectKeys);
  const listOwned = <T extends ApiObject>(resource: Resource<T>, { metadata }: Project) =>
    informers
      .for(resource)
      .cache.indexBy(indexByControllerUid)
      .get(metadata.uid ?? "");

  const labelled = ownedResources.map((resource) => ({
    resource,
    byProject: informers.for(resource).cache.indexBy(listProjectKeys),
  }));

  function planChanges(project: Project) {
    const key = objectKey(project);
    const owned = new Map(
      ownedResources.flatMap((resource) => listOwned(resource, project).map((object) => [object, resource] as const)),
    );
    const facts = {
      project,
      revisions: listOwned(controllerRevisionResource, project).map(readProjectRevision),
      status: listOwned(rolloutStateResource, project)[0]?.status,
      pods: pods.get(key),
      jobs: jobs.get(key).flatMap(({ metadata }) => metadata.labels?.[appNameLabel] ?? []),
      nowMs: epochMs(clock.now()),
    };
    const fates = planOwnedObjects(facts, [...owned.keys()]);
    const changes = Array.from(owned, ([object, resource]) => ({ object, resource, fate: fates.get(object) }));
    for (const { resource, byProject } of labelled)
      for (const object of chooseUndone(facts, byProject.get(key))) changes.push({ object, resource, fate: "retire" });
    const hasRetired = changes.some(({ object }) => object.metadata.labels?.[appNameLabel] !== undefined);
    const delayMs = hasRetired ? measureUntilSettled(facts) : undefined;
    const outcome: Outcome = delayMs ? { kind: "after", delayMs } : done;
    return { changes: changes.filter(({ fate }) => fate !== "keep"), outcome };
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const cached = projects.get(key);
    if (cached === undefined) return done;
    const { changes, outcome } = planChanges(cached);
    if (changes.length === 0) return outcome;
    // An apply writes the Project first, but the caches of the other kinds may be ahead of this one.
    const project = await client.find(projectResource, cached.metadata, signal);
    if (project === undefined) return outcome;
    for (const { object, resource, fate } of planChanges(project).changes) {
      const { uid, ownerReferences: all = [] } = object.metadata;
      const others = all.filter(({ controller }) => !controller);
      const metadata = { uid, ownerReferences: fate === "release" ? others : [...others, referToProject(project)] };
      const selector = object.kind === "DaemonSet" && buildRetiredSelectorPatch(fate !== "release");
      if (fate === "delete") await client.remove(resource, object, { propagationPolicy: "Background" }, signal);
      else await client.mergePatch(resource, object.metadata, { metadata, ...selector }, signal);
    }
    return outcome;
  }

  return defineController(context, {
    name: "retired-services",
    watches: [
      watch(informers.for(projectResource), (change) =>
        change.type === "updated" && sameJson(readNeeds(change.old), readNeeds(change.object)) ? [] : [change.key],
      ),
      ...[...ownedResources, controllerRevisionResource, rolloutStateResource].map((resource: AnyResource) =>
        watch(informers.for(resource), listOwnerKeys),
      ),
      watch(informers.for(podResource), ({ object }) => listKeysOfPod(object), gatherMs),
      watch(informers.for(jobResource), ({ object }) => listProjectKeys(object)),
    ],
    reconcile,
  });
}
