/** The leader's view of the objects from which drains and the orders on claims are planned, and its way to change them. */
import { z } from "zod";
import { jobResource } from "#api/kinds/batch/job.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import type { ListOptions } from "#client/api-client.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Informer } from "#client/informer.ts";
import { successBody } from "#client/reply.ts";
import { delay } from "#lib/clock.ts";
import type { FleetState } from "./fleet-state.ts";

export interface CachedFleet {
  read(): FleetState;
  /** Waits until the caches have all that was written so far of these pods, and of the claims and volumes. */
  catchUp(ofPods: ListOptions, signal: AbortSignal): Promise<void>;
  /** A patch of this session resolves once the cache shows it, so that the next step is planned from its result. */
  openSession(signal: AbortSignal): RequestSession;
}

const writtenSchema = z.object({ kind: z.string(), metadata: z.object({ resourceVersion: z.string() }) });

export function watchFleet({ client, informers, clock, random, log }: ControllerContext): CachedFleet {
  const nodes = informers.for(nodeResource).cache;
  const volumes = informers.for(persistentVolumeResource).cache;
  const claims = informers.for(persistentVolumeClaimResource).cache;
  const pods = informers.for(podResource).cache;
  const classes = informers.for(storageClassResource).cache;
  const workloads = workloadResources.map((resource) => informers.for(resource).cache);
  const jobs = informers.for(jobResource).cache;
  const patched: Readonly<Record<string, Pick<Informer<ApiObject>, "whenCaughtUp">>> = {
    Node: informers.for(nodeResource),
    PersistentVolume: informers.for(persistentVolumeResource),
    PersistentVolumeClaim: informers.for(persistentVolumeClaimResource),
  };
  const warn = (text: string) =>
    log.warn("a move or an operation has left something undone", { reason: text.trimEnd() });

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
      await awaitKind(persistentVolumeClaimResource, ofPods.namespace ? ofPods : {}, signal);
      await awaitKind(persistentVolumeResource, {}, signal);
    },
    openSession: (signal) => ({
      async request(request) {
        signal.throwIfAborted();
        const body = successBody(await client.transport.request(request, signal));
        const written = request.method === "PATCH" ? writtenSchema.parse(body) : undefined;
        if (written) await patched[written.kind]?.whenCaughtUp(written.metadata.resourceVersion, signal);
        return body;
      },
      io: {
        random,
        nowMs: () => clock.monotonicMs(),
        pause: (delayMs) => delay(clock, delayMs, signal),
        out: warn,
        err: warn,
        interruptible: (action) => action(signal),
      },
    }),
  };
}
