/** Removes the tracking finalizer from pods that no Job needs to count any more. */
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { ApiClient } from "#client/api-client.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { Change, Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { isNotFound } from "#client/refusal.ts";
import { waitForObject } from "#client/wait-for-deletion.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { indexByControllerUid } from "../indexes.ts";
import { hasTrackingFinalizer, trackingFinalizer } from "./job-pod.ts";

const writesMax = 32;

/** Removes the tracking finalizer and waits for the cache. Throws a conflict if a pod has changed meanwhile. */
export async function removeJobFinalizers(
  client: ApiClient,
  informer: Informer<Pod>,
  pods: readonly Pod[],
  signal: AbortSignal,
): Promise<void> {
  await inParallel(pods, writesMax, async (pod) => {
    const { uid, resourceVersion, finalizers = [] } = pod.metadata;
    const others = finalizers.filter((one) => one !== trackingFinalizer);
    if (others.length === finalizers.length) return;
    try {
      await client.mergePatch(
        podResource,
        pod.metadata,
        { metadata: { uid, resourceVersion, finalizers: others.length === 0 ? null : others } },
        signal,
      );
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
    await waitForObject(informer, objectKey(pod), uid, (shown) => !hasTrackingFinalizer(shown), signal);
  });
}

/** Creates the controller that removes the finalizer from pods without a Job, which could otherwise never be deleted. */
export function jobOrphansController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const jobs = informers.for(jobResource);
  const pods = informers.for(podResource);

  const podsByController = pods.cache.indexBy(indexByControllerUid);

  /** Whether the pod has the tracking finalizer but no Job. False for owners of other kinds, which may use it too. */
  const isOrphan = (pod: Pod) => {
    const owner = controllerOf(pod);
    if (!hasTrackingFinalizer(pod) || owner === undefined) return hasTrackingFinalizer(pod);
    const job = jobs.cache.get(`${pod.metadata.namespace}/${owner.name}`);
    return owner.kind === "Job" && job?.metadata.uid !== owner.uid;
  };

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    if (pod === undefined || !isOrphan(pod)) return done;
    const owner = controllerOf(pod);
    // The cache of Jobs may be behind that of pods, so the API is asked whether the Job exists.
    const name = { name: owner?.name ?? "", namespace: pod.metadata.namespace };
    const job = owner === undefined ? undefined : await client.find(jobResource, name, signal);
    if (job === undefined || job.metadata.uid !== owner?.uid) await removeJobFinalizers(client, pods, [pod], signal);
    return done;
  }

  const podKeysOfDeletedJob = ({ type, object }: Change<Job>) =>
    type === "deleted" ? podsByController.get(object.metadata.uid ?? "").map(objectKey) : [];

  return defineController(context, {
    name: "job-orphans",
    concurrency: 8,
    watches: [
      watch(pods, ({ type, key, object }) => (type !== "deleted" && isOrphan(object) ? [key] : [])),
      watch(jobs, podKeysOfDeletedJob),
    ],
    reconcile,
  });
}
