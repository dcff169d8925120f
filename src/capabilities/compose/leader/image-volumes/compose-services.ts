/** Finds the Compose service of a pod, and gives new pods the claims for their images' `VOLUME`s. */
import { ApiError } from "#api/api-error.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Informer } from "#client/informer.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { appNameLabel, projectLabel } from "../../contract/annotations.ts";
import { lifecycleAnnotation } from "../../contract/lifecycle.ts";
import { withBoardsOfBorrowers, withBorrowedVolumes } from "./borrowed-volumes.ts";
import { claimsOfService, type Service, toComposeService, type Workload, withImageVolumes } from "./plan.ts";

function appIndexKeys({ metadata }: ApiObject): readonly string[] {
  const name = metadata.labels?.[appNameLabel];
  return name === undefined ? [] : [`${metadata.namespace}/${name}`];
}

function projectIndexKeys({ metadata }: ApiObject): readonly string[] {
  const project = metadata.labels?.[projectLabel];
  return project === undefined ? [] : [`${metadata.namespace}/${project}`];
}

function lenderIndexKeys(workload: ApiObject): readonly string[] {
  const loans = lifecycleAnnotation.read(workload).value?.volumesFrom ?? [];
  return [...new Set(loans.map(({ app }) => `${workload.metadata.namespace}/${app}`))];
}

export class ComposeServices {
  readonly workloads: ReadonlyMap<string, Informer<Workload>>;
  readonly #pods: Informer<Pod>;
  readonly #claims: Informer<PersistentVolumeClaim>;
  /** Serializes pod creation per service, so that each new pod sees which replica numbers are taken. */
  readonly #serviceLocks = new KeyedMutex();

  constructor({ informers }: ControllerContext) {
    this.workloads = new Map<string, Informer<Workload>>([
      ["deployments", informers.for(deploymentResource)],
      ["daemonsets", informers.for(daemonSetResource)],
      ["jobs", informers.for(jobResource)],
    ]);
    this.#pods = informers.for(podResource);
    this.#claims = informers.for(persistentVolumeClaimResource);
  }

  /** Finds the pod's Compose service and its workload, if the pod has one. */
  find(pod: Pod): { readonly workload: Workload; readonly service: Service } | undefined {
    if (pod.metadata.labels?.[appNameLabel] === undefined) return undefined;
    const owner = podOwner(pod);
    const workload = owner && this.workloads.get(owner.resource)?.cache.get(`${pod.metadata.namespace}/${owner.name}`);
    const service = workload && toComposeService(workload);
    return workload && service && { workload, service };
  }

  /** Whether the pod's Deployment, DaemonSet or Job no longer exists. */
  hasLostWorkload(pod: Pod): boolean {
    const owner = podOwner(pod);
    const informer = owner && this.workloads.get(owner.resource);
    return informer !== undefined && informer.cache.get(`${pod.metadata.namespace}/${owner?.name}`) === undefined;
  }

  hasProject(namespace: string, project: string): boolean {
    const key = `${namespace}/${project}`;
    return this.workloads.values().some(({ cache }) => cache.indexBy(projectIndexKeys).get(key).length > 0);
  }

  claimsOf(service: Service): readonly PersistentVolumeClaim[] {
    return claimsOfService(
      service,
      this.#claims.cache.indexBy(appIndexKeys).get(`${service.namespace}/${service.name}`),
    );
  }

  podsOf({ namespace, name }: Service): readonly Pod[] {
    return this.#pods.cache.indexBy(appIndexKeys).get(`${namespace}/${name}`);
  }

  /** Lists the workloads whose `volumes_from` leads to the service. */
  borrowersOf({ namespace, name }: Pick<Service, "namespace" | "name">): readonly Workload[] {
    return [...this.workloads.values()].flatMap(({ cache }) =>
      cache.indexBy(lenderIndexKeys).get(`${namespace}/${name}`),
    );
  }

  /** Whether the pod has no board yet, and was created before a claim that it borrows. It must then be replaced. */
  lacksBorrowedVolumes(pod: Pod): boolean {
    const service = pod.spec.nodeName === undefined ? this.find(pod)?.service : undefined;
    return service !== undefined && this.#withBorrowedVolumes(pod, service) !== pod;
  }

  #withBorrowedVolumes(pod: Pod, service: Service): Pod {
    return withBorrowedVolumes(pod, (name) => this.claimsOf({ ...service, name }));
  }

  /** Calls `create` with the pod and its claims. Throws `ApiError` while other pods hold all the service's claims. */
  createPod(pod: Pod, create: (pod: Pod) => Promise<Pod>, signal: AbortSignal): Promise<Pod> {
    const service = this.find(pod)?.service;
    if (service === undefined) return create(pod);
    const addImageVolumeClaims = () => {
      const completed = withImageVolumes(pod, service, this.claimsOf(service), this.podsOf(service));
      if (completed !== undefined)
        return withBoardsOfBorrowers(this.#withBorrowedVolumes(completed, service), this.borrowersOf(service));
      const why = `other pods of ${service.name} still have the claims of its image's VOLUMEs: if this lasts, remove \`order: start-first\` from the service`;
      throw ApiError.forbidden(podResource, pod.metadata.name, why);
    };
    if (service.replicas === undefined || this.claimsOf(service).length === 0) return create(addImageVolumeClaims());
    return this.#serviceLocks.run(`${service.namespace}/${service.name}`, async () => {
      const created = await create(addImageVolumeClaims());
      await this.#pods.whenCaughtUp(created.metadata.resourceVersion, signal);
      return created;
    });
  }
}
