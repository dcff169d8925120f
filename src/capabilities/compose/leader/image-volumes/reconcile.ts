/**
 * Creates claims for the `VOLUME`s that a board has found in a Compose service's image, and replaces the pod that waits for
 * them, and those that wait to borrow them. Their containers have not run, so they have no data.
 */

import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { removeJobFinalizers } from "#controllers/job/release-pods.ts";
import { messageOf } from "#lib/errors.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import {
  imageVolumePrefix,
  imageVolumesAnnotation,
  readImageVolumeRecord,
  volumesAwaitingClaims,
} from "../../contract/image-volumes.ts";
import type { ComposeServices } from "./compose-services.ts";
import {
  imageVolumeMode,
  labelsOfClaim,
  planMissingClaims,
  type Service,
  toComposeService,
  type Workload,
} from "./plan.ts";

const deletedClaimMs = 2_000;

export function imageVolumesController(context: ControllerContext, services: ComposeServices): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const recorder = new EventRecorder(context, "image-volumes-controller");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    const found = pod && services.find(pod);
    if (pod === undefined || found === undefined) return done;
    const { workload, service } = found;
    await relabelClaims(pod, service, signal);
    if (isPodFinished(pod) || isTerminating(pod)) return done;
    if (pod.metadata.annotations?.[imageVolumesAnnotation] === undefined) {
      // The pod is older than its workload's project label. It keeps running, and its board reports data without a claim.
      const metadata = { uid: pod.metadata.uid, annotations: { [imageVolumesAnnotation]: imageVolumeMode(service) } };
      const written = await client.mergePatch(podResource, pod.metadata, { metadata }, signal);
      await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
      return done;
    }
    if (volumesAwaitingClaims(pod).length === 0 && !services.lacksBorrowedVolumes(pod)) return done;
    for (const claim of planMissingClaims(pod, service, services.claimsOf(service), services.podsOf(service))) {
      const known = claims.cache.get(objectKey(claim));
      if (known?.metadata.deletionTimestamp !== undefined) return { kind: "after", delayMs: deletedClaimMs };
      // Patch an existing claim too: if a user has restored it under this name, it may lack its labels.
      if (known === undefined) await createClaim(claim, workload, signal);
      else await patchClaim(known, claim.metadata, signal);
    }
    // Remove the pod's Job finalizer first, or its Job would count the deleted pod as failed.
    await removeJobFinalizers(client, pods, [pod], signal);
    await client.remove(podResource, pod, {}, signal);
    await waitForDeletion(pods, key, pod.metadata.uid, signal);
    return done;
  }

  async function createClaim(claim: PersistentVolumeClaim, workload: Workload, signal: AbortSignal): Promise<void> {
    const subject = `the claim ${claim.metadata.name} for the VOLUME ${readImageVolumeRecord(claim)?.path} of the image`;
    try {
      const written = await client.create(persistentVolumeClaimResource, claim, signal);
      await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
      recorder.record(workload, { type: "Normal", reason: "ImageVolumeKept", message: `Created ${subject}` });
    } catch (thrown) {
      const message = `Cannot create ${subject}: ${messageOf(thrown)}`;
      if (!signal.aborted) recorder.record(workload, { type: "Warning", reason: "FailedCreate", message });
      throw thrown;
    }
  }

  /** Keeps the pod's claims with its service when the project is renamed, and with their board if it is global. */
  async function relabelClaims(pod: Pod, service: Service, signal: AbortSignal): Promise<void> {
    for (const { name, persistentVolumeClaim } of pod.spec.volumes ?? []) {
      const claim = claims.cache.get(`${service.namespace}/${persistentVolumeClaim?.claimName}`);
      if (claim === undefined || !name.startsWith(imageVolumePrefix)) continue;
      const labels = labelsOfClaim(service, readImageVolumeRecord(claim)?.replica);
      if (Object.entries(labels).some(([key, value]) => claim.metadata.labels?.[key] !== value))
        await patchClaim(claim, { labels }, signal);
    }
  }

  async function patchClaim(claim: PersistentVolumeClaim, metadata: object, signal: AbortSignal): Promise<void> {
    const written = await client.mergePatch(persistentVolumeClaimResource, claim.metadata, { metadata }, signal);
    await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  function listBorrowingPods({ metadata: { namespace = "", labels } }: PersistentVolumeClaim): readonly Pod[] {
    const name = labels?.[appNameLabel];
    const borrowers = name === undefined ? [] : services.borrowersOf({ namespace, name });
    return borrowers.flatMap((workload) => toComposeService(workload) ?? []).flatMap((each) => services.podsOf(each));
  }

  return defineController(context, {
    name: "image-volumes",
    watches: [
      watch(pods, ({ type, key, object }) => (type !== "deleted" && services.find(object) ? [key] : [])),
      watch(claims, ({ object }) => listBorrowingPods(object).map(objectKey)),
      ...Array.from(services.workloads.values(), (informer) =>
        watch(informer, (change) => {
          const service = toComposeService(change.object);
          const isKnown = change.type === "updated" && toComposeService(change.old)?.project === service?.project;
          return service === undefined || isKnown ? [] : services.podsOf(service).map(objectKey);
        }),
      ),
    ],
    reconcile,
  });
}
