/** The fleet's workloads with their verdicts and addresses, from informers. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { autoscalerResource, type HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { createSiblingTest } from "#api/rules/applications/application-name.ts";
import { composeProjectLabel, findGroup } from "#api/rules/applications/application-ref.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { revisionKey, templateHashLabel } from "#api/rules/deployment/names.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { hasEarlierRevision } from "#api/rules/workload-revisions.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { countVersions } from "#protocol/telemetry/running-versions.ts";
import { combineVerdicts } from "#protocol/telemetry/verdict.ts";
import type { RolloutTelemetry, RunningVersion, WorkloadTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { type AddressContext, applicationAddresses, listTakenPorts } from "./topics/addresses.ts";
import { autoscalerTelemetry } from "./topics/autoscaler.ts";
import {
  type DaemonSetView,
  daemonSetTelemetry,
  type FleetBoards,
  isStoppedSet,
  type TargetBoards,
} from "./topics/daemon-set.ts";
import { type FleetView, isOfflineIn } from "./topics/fleet-view.ts";
import { namespacedName } from "./topics/topic-of.ts";
import { cronJobTelemetry, deploymentTelemetry, jobTelemetry, statefulSetTelemetry } from "./topics/workload.ts";
import { type Application, isOwnApplication, type PodGroup, serviceSelectsLabels } from "./verdicts/application.ts";
import { type ClosedPort, findClosedPort } from "./verdicts/closed-port.ts";
import { findFailedRun } from "./verdicts/failed-run.ts";
import { isKnownToRun, type JudgedWorkload, judgeWorkload } from "./verdicts/judge.ts";
import { type DataState, dataStates } from "./verdicts/pod-obstacle.ts";
import { listReachedPorts } from "./verdicts/reached-ports.ts";

export const workloadResources = ["daemonsets", "deployments", "statefulsets", "jobs", "cronjobs"] as const;

/** The details of a rollout. The first extension that returns a value wins. */
export interface WorkloadAdditions {
  rolloutFields?(workload: ApiObject): Pick<RolloutTelemetry, "staging" | "outcome" | "project">;
  updates?(workload: ApiObject): RolloutTelemetry["updates"];
  boardSteps?(view: DaemonSetView): TargetBoards;
  listProjects?(): Iterable<ApiObject>;
  /** Undefined before the Project's first revision. */
  describeProject?(key: string, boards: FleetBoards): Described | undefined;
  /** Undefined if the extension knows of nothing wrong with the claim's data. The worst of all answers counts. */
  judgeData?(claim: PersistentVolumeClaim): DataState | undefined;
}

/** The fields that depend on the kind of workload. */
export type Described = Omit<JudgedWorkload, "resource"> &
  Partial<Pick<Application, "failedRun" | "services" | "versions" | "canUndo">> & {
    readonly object: ApiObject & {
      readonly status: { readonly conditions?: Application["conditions"] | undefined } | object;
    };
    readonly template: { readonly metadata?: { readonly labels?: Application["podLabels"] | undefined } | undefined };
  };

type Place = Pick<Application, "resource" | "namespace" | "name">;

const byOwner = (pod: Pod): readonly string[] => {
  const owner = podOwner(pod);
  return owner === undefined ? [] : [`${owner.resource} ${pod.metadata.namespace ?? ""}/${owner.name}`];
};
const byController = (object: ApiObject): readonly string[] => [controllerOf(object)?.uid ?? []].flat();
const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? ""];
const byTarget = ({ metadata, spec: { scaleTargetRef: target } }: HorizontalPodAutoscaler): readonly string[] => {
  const resource = scaledResource(target.kind);
  return resource === undefined ? [] : [`${resource} ${metadata.namespace ?? ""}/${target.name}`];
};

export class Applications {
  readonly informers;
  readonly #additions: readonly WorkloadAdditions[];
  readonly #claims;
  readonly #podsOf;
  readonly #jobsOf;
  readonly #replicaSetsOf;
  readonly #autoscalersOf;
  readonly #servicesIn;
  readonly #ingressesIn;

  constructor(informers: SharedInformers, additions: readonly WorkloadAdditions[]) {
    this.#additions = additions;
    this.informers = {
      daemonsets: informers.for(daemonSetResource),
      deployments: informers.for(deploymentResource),
      statefulsets: informers.for(statefulSetResource),
      replicaSets: informers.for(replicaSetResource),
      jobs: informers.for(jobResource),
      cronjobs: informers.for(cronJobResource),
      autoscalers: informers.for(autoscalerResource),
      services: informers.for(serviceResource),
      ingresses: informers.for(ingressResource),
    };
    this.#claims = informers.for(persistentVolumeClaimResource).cache;
    this.#podsOf = informers.for(podResource).cache.indexBy(byOwner);
    this.#jobsOf = this.informers.jobs.cache.indexBy(byController);
    this.#replicaSetsOf = this.informers.replicaSets.cache.indexBy(byController);
    this.#autoscalersOf = this.informers.autoscalers.cache.indexBy(byTarget);
    this.#servicesIn = this.informers.services.cache.indexBy(byNamespace);
    this.#ingressesIn = this.informers.ingresses.cache.indexBy(byNamespace);
  }

  /** Lists everything that has a workload's topic, also the Projects. */
  *workloadRefs(): Iterable<Place> {
    for (const { metadata } of this.#additions.flatMap((each) => [...(each.listProjects?.() ?? [])]))
      yield { resource: "projects", ...namespacedName(metadata) };
    for (const resource of workloadResources) {
      const { cache }: Informer<ApiObject> = this.informers[resource];
      for (const { metadata } of cache.values())
        yield { resource, namespace: metadata.namespace ?? "", name: metadata.name };
    }
  }

  all(view: FleetView): { readonly applications: Application[]; readonly projects: Application[] } {
    const found = Array.from(this.workloadRefs()).flatMap((place) => this.#findAlone(place, view) ?? []);
    const all = found.filter(({ resource }) => resource !== "projects");
    const byProject = Map.groupBy(all, projectKeyOf);
    const toMember = ({ namespace, resource, name, rollout: { application, owner } }: Application) => ({
      namespace,
      resource,
      name,
      application,
      owner,
    });
    const hasSiblings = createSiblingTest(all.map(toMember));
    return {
      applications: all.map((each) =>
        each.rollout.application ? { ...each, hasSiblings: hasSiblings(toMember(each)) } : each,
      ),
      projects: found
        .filter(({ resource }) => resource === "projects")
        .map((project) => judgeWhole(project, byProject.get(projectKeyOf(project)) ?? [])),
    };
  }

  find(place: Place, view: FleetView): Application | undefined {
    const found = this.#findAlone(place, view);
    if (found === undefined || place.resource !== "projects") return found;
    const others = workloadResources.flatMap((resource) => {
      const { cache }: Informer<ApiObject> = this.informers[resource];
      const own = cache.list().filter((each) => projectKeyOf(each) === projectKeyOf(found));
      return own.flatMap(({ metadata }) => this.#findAlone({ resource, ...namespacedName(metadata) }, view) ?? []);
    });
    return judgeWhole(found, others);
  }

  /** A Project's verdict covers only its global services here. */
  #findAlone(place: Place, view: FleetView): Application | undefined {
    const { resource, namespace, name } = place;
    const described = this.#describeWorkload(resource, `${namespace}/${name}`, view);
    if (described === undefined) return undefined;
    const { object, template, pods, services, versions } = described;
    const updates = this.#findUpdates(object);
    const application = findGroup(object.metadata);
    const rollout = {
      ...described.rollout,
      ...(application && { application }),
      ...this.#additions.find((each) => each.rolloutFields)?.rolloutFields?.(object),
      ...(updates && { updates }),
    };
    const podLabels = template.metadata?.labels ?? {};
    const groups = isBatch(resource) ? [] : (services ?? [{ podLabels, pods }]);
    const closedPorts = groups.flatMap((group) => this.#listClosedPorts(namespace, group, view));
    const judged = {
      ...described,
      rollout,
      resource,
      closedPorts,
      findDataState: (pod: Pod) => this.findDataState(pod),
    };
    return {
      resource,
      namespace,
      name,
      kind: object.kind,
      metadata: object.metadata,
      rollout,
      pods,
      services,
      versions,
      failedRun: described.failedRun,
      skippedRuns: described.skippedRuns,
      ...judgeWorkload(judged, isOfflineIn(view), view.nowMs, view.findUnknownBoard),
      podLabels,
      conditions: ("conditions" in object.status && object.status.conditions) || [],
      canUndo: described.canUndo ?? hasEarlierRevision(resource, object.metadata),
    };
  }

  findDataState(pod: Pod): DataState | undefined {
    const found = claimsOfPod(pod)
      .flatMap(({ name }) => this.#claims.get(`${pod.metadata.namespace}/${name}`) ?? [])
      .flatMap((claim) => this.#additions.map((each) => each.judgeData?.(claim)));
    return dataStates.find((state) => found.includes(state));
  }

  buildTelemetry(application: Application, view: FleetView): WorkloadTelemetry {
    const { resource, namespace, name, rollout, verdict, running } = application;
    const [autoscaler] = this.#autoscalersOf.get(`${resource} ${namespace}/${name}`);
    const groups = application.services ?? [application];
    const contexts = groups.map((group) => this.#readAddressContext(namespace, group, view));
    const addresses = [...new Set(contexts.flatMap(applicationAddresses))];
    const takenPorts = [...new Set(contexts.flatMap(listTakenPorts))];
    // A DaemonSet's `desired` leaves out a board that is not Ready, although its pod may still be.
    const ready = rollout.boards === undefined ? running : Math.min(running, rollout.ready);
    return {
      ...rollout,
      verdict,
      ...(!isBatch(resource) && { ready, available: Math.min(rollout.available, ready) }),
      ...(!isBatch(resource) && {
        versions: resource === "projects" ? application.versions : this.#countVersions(application, view),
      }),
      ...(addresses.length > 0 && { addresses }),
      ...(takenPorts.length > 0 && { takenPorts }),
      ...(autoscaler !== undefined && { autoscaler: autoscalerTelemetry(autoscaler) }),
    };
  }

  #readAddressContext(namespace: string, { podLabels, pods }: PodGroup, view: FleetView): AddressContext {
    const isOffline = isOfflineIn(view);
    const services = this.#servicesIn.get(namespace).filter((service) => serviceSelectsLabels(service, podLabels));
    const isPublished = services.length > 0 || pods.some(hasHostPort);
    return {
      services,
      ingresses: services.length === 0 ? [] : this.#ingressesIn.get(namespace),
      pods: pods.filter((pod) => isKnownToRun(pod, isOffline)),
      boards: isPublished ? view.nodes.filter(({ metadata }) => !isOffline(metadata.name)) : [],
    };
  }

  /** Lists the containers of a workload for which the leader looks for newer images. */
  listUpdatedContainers({ resource, namespace, name }: Place): string[] {
    const known = workloadResources.find((each) => each === resource);
    const object = known && this.informers[known].cache.get(`${namespace}/${name}`);
    return (object && this.#findUpdates(object))?.map(({ container }) => container) ?? [];
  }

  #countVersions(application: Application, view: FleetView): RunningVersion[] {
    const { pods, rollout } = application;
    const currentHash = this.#findCurrentHash(application);
    return countVersions({
      pods,
      images: rollout.images,
      currentHash,
      pins: readBoardPins(application),
      isOffline: isOfflineIn(view),
    });
  }

  /** The hash that labels the pods of a workload's present template. */
  #findCurrentHash({ resource, namespace, name, metadata }: Application): string | undefined {
    const { daemonsets, statefulsets } = this.informers;
    const key = `${namespace}/${name}`;
    if (resource === "statefulsets") return statefulsets.cache.get(key)?.status.updateRevision;
    if (resource === "daemonsets") {
      const set = daemonsets.cache.get(key);
      return set && templateHash(set);
    }
    const numberOf = (set: ApiObject) => Number(set.metadata.annotations?.[revisionKey] ?? 0);
    const sets = this.#replicaSetsOf.get(metadata.uid ?? "");
    const [newest] = sets.toSorted((one, other) => numberOf(other) - numberOf(one));
    return newest?.metadata.labels?.[templateHashLabel];
  }

  #listClosedPorts(namespace: string, { podLabels, pods }: PodGroup, view: FleetView): ClosedPort[] {
    const entrances = {
      services: this.#servicesIn.get(namespace).filter((service) => serviceSelectsLabels(service, podLabels)),
      ingresses: this.#ingressesIn.get(namespace),
    };
    return pods.flatMap((pod) => {
      const ports = isKnownToRun(pod, isOfflineIn(view)) ? view.findPorts?.(pod) : undefined;
      return (ports && findClosedPort(listReachedPorts(pod, entrances), ports)) ?? [];
    });
  }

  #findUpdates(workload: ApiObject): RolloutTelemetry["updates"] {
    return this.#additions.find((each) => each.updates)?.updates?.(workload);
  }

  #describeWorkload(resource: string, key: string, view: FleetView): Described | undefined {
    const { daemonsets, deployments, statefulsets, jobs, cronjobs } = this.informers;
    const pods = this.#podsOf.get(`${resource} ${key}`);
    const isAway = ({ metadata }: Node) => isOfflineIn(view)(metadata.name);
    const boards = { nodes: view.nodes, isAway, nowMs: view.nowMs };
    switch (resource) {
      case "projects":
        return this.#additions.find((each) => each.describeProject)?.describeProject?.(key, boards);
      case "daemonsets": {
        const object = daemonsets.cache.get(key);
        if (object === undefined) return undefined;
        const { template } = object.spec;
        const isStopped = isStoppedSet(object);
        const own = { ...boards, set: object, pods };
        const steps = this.#additions.find((each) => each.boardSteps)?.boardSteps?.(own);
        return { object, template, pods, isStopped, rollout: daemonSetTelemetry(own, steps) };
      }
      case "deployments": {
        const object = deployments.cache.get(key);
        if (object === undefined) return undefined;
        const { template } = object.spec;
        return { object, template, pods, isStopped: hasStopOrder(object), rollout: deploymentTelemetry(object) };
      }
      case "statefulsets": {
        const object = statefulsets.cache.get(key);
        return object && { object, template: object.spec.template, pods, rollout: statefulSetTelemetry(object) };
      }
      case "jobs": {
        const object = jobs.cache.get(key);
        return object && { object, template: object.spec.template, pods, rollout: jobTelemetry(object) };
      }
      case "cronjobs": {
        const object = cronjobs.cache.get(key);
        if (object === undefined) return undefined;
        const runs = this.#jobsOf.get(object.metadata.uid ?? "");
        const failed = findFailedRun(object, runs, view.nowMs);
        return {
          object,
          template: object.spec.jobTemplate.spec.template,
          failedRun: failed,
          lastRun: failed?.state,
          skippedRuns: object.status.skippedRuns,
          pods: runs.flatMap((job) => this.#podsOf.get(`jobs ${objectKey(job)}`)),
          rollout: cronJobTelemetry(object, view.nowMs),
        };
      }
      default:
        return undefined;
    }
  }
}

function projectKeyOf({ metadata }: Pick<ApiObject, "metadata">): string {
  return `${metadata.namespace}/${metadata.labels?.[composeProjectLabel] ?? ""}`;
}

/** Gives a Project the verdict on its whole application. `workloads` are those with its label. */
function judgeWhole(project: Application, workloads: readonly Application[]): Application {
  const others = workloads.filter((each) => isOwnApplication(each) && each.rollout.project === undefined);
  const counted = project.rollout.boards === undefined ? others : [project, ...others];
  return { ...project, hasSiblings: false, verdict: combineVerdicts(counted) };
}

function hasHostPort({ spec }: Pod): boolean {
  return spec.containers.some(({ ports = [] }) => ports.some(({ hostPort = 0 }) => hostPort !== 0));
}

function isBatch(resource: string): boolean {
  return resource === "jobs" || resource === "cronjobs";
}

/** Returns the resource of an autoscaler's target kind; undefined if that kind has no telemetry topic. */
export function scaledResource(kind: string): "deployments" | "statefulsets" | undefined {
  if (kind === "Deployment") return "deployments";
  return kind === "StatefulSet" ? "statefulsets" : undefined;
}
