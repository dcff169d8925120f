/** The leader's view of the objects from which drains and moves are planned. */
import { jobResource } from "#api/kinds/batch/job.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import type { ListOptions } from "#client/api-client.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { FleetState } from "../../contract/moves/fleet-state.ts";

export interface CachedFleet {
  read(): FleetState;
  /**
   * Waits until the caches have all that was written before an order. A first step fixes the pods and volumes to handle,
   * and would miss those of a cache that is behind.
   */
  catchUp(ofPods: ListOptions, signal: AbortSignal): Promise<void>;
}

export function watchFleet({ client, informers }: ControllerContext): CachedFleet {
  const nodes = informers.for(nodeResource).cache;
  const volumes = informers.for(persistentVolumeResource).cache;
  const claims = informers.for(persistentVolumeClaimResource).cache;
  const pods = informers.for(podResource).cache;
  const classes = informers.for(storageClassResource).cache;
  const workloads = workloadResources.map((resource) => informers.for(resource).cache);
  const jobs = informers.for(jobResource).cache;

  async function awaitKind<T extends ApiObject>(resource: Resource<T>, options: ListOptions, signal: AbortSignal) {
    const { items } = await client.list(resource, options, signal);
    for (const { metadata } of items) await informers.for(resource).whenCaughtUp(metadata.resourceVersion, signal);
  }

  return {
    read: () => ({
      nodes: [...nodes.values()],
      volumes: [...volumes.values()],
      claims: [...claims.values()],
      pods: [...pods.values()],
      classes: [...classes.values()],
      workloads: workloads.flatMap((cache) => [...cache.values()]),
      jobs: jobs.list(),
    }),
    async catchUp(ofPods, signal) {
      await awaitKind(podResource, ofPods, signal);
      await awaitKind(persistentVolumeClaimResource, {}, signal);
      await awaitKind(persistentVolumeResource, {}, signal);
    },
  };
}
