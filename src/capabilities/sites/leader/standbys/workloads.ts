/** Finds the Deployment or StatefulSet of a pod, and the pods of such a workload, in the leader's caches. */
import { type Deployment, deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { type StatefulSet, statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { controllerKey } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { wantsStandby } from "../../contract/standby-annotation.ts";

export type Workload = Deployment | StatefulSet;

export class Workloads {
  readonly deployments;
  readonly statefulSets;
  readonly replicaSets;
  readonly #setsByController;
  readonly #podsByController;

  constructor(informers: SharedInformers) {
    this.deployments = informers.for(deploymentResource);
    this.statefulSets = informers.for(statefulSetResource);
    this.replicaSets = informers.for(replicaSetResource);
    this.#setsByController = this.replicaSets.cache.indexBy(indexByControllerUid);
    this.#podsByController = informers.for(podResource).cache.indexBy(indexByControllerUid);
  }

  /** Returns the pod's workload, if that asks for standbys. */
  findWanting(pod: Pod): Workload | undefined {
    const owned = findController(pod, "ReplicaSet", this.replicaSets) ?? pod;
    const workload =
      findController(owned, "Deployment", this.deployments) ?? findController(pod, "StatefulSet", this.statefulSets);
    return workload !== undefined && wantsStandby(workload) ? workload : undefined;
  }

  /** Lists the pods that the object controls, directly or through ReplicaSets. */
  listPods(owner: ApiObject): readonly Pod[] {
    const sets = this.#setsByController.get(owner.metadata.uid ?? "");
    return [owner, ...sets].flatMap(({ metadata }) => this.#podsByController.get(metadata.uid ?? ""));
  }
}

function findController<T extends ApiObject>(object: ApiObject, kind: string, owners: Informer<T>): T | undefined {
  const owner = owners.cache.get(controllerKey(object, kind) ?? "");
  return owner?.metadata.uid === controllerOf(object)?.uid ? owner : undefined;
}
