/** Creates each board's own claims with its first pod. They have no owner, so they outlive the service like any volume. */
import { nodeResource } from "../../../../api/kinds/node.ts";
import { persistentVolumeResource } from "../../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../../api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../../../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../../../api/kinds/pod-state.ts";
import { boardOfPod } from "../../../../api/rules/daemon-set/board-of-pod.ts";
import { hasSameFolders } from "../../../../api/rules/volumes/former-folders.ts";
import { ownBoardOf, readPerBoardVolumes } from "../../../../api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "../../../../api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "../../../../api/volume-names.ts";
import { type Controller, done, type Outcome } from "../../../../client/controller.ts";
import type { ControllerContext } from "../../../../client/controller-context.ts";
import { defineController, watch } from "../../../../client/define-controller.ts";
import { EventRecorder } from "../../../../client/event-recorder.ts";
import { objectKey } from "../../../../client/object-cache.ts";
import { isAlreadyExists } from "../../../../client/refusal.ts";
import { messageOf } from "../../../../lib/errors.ts";
import { createdAnnotation } from "../../../volumes/contract/volume-names.ts";
import type { ComposeServices } from "../image-volumes/compose-services.ts";
import { listFormerFolders, needsLabels, planClaimsForFolders, planPerBoardClaims } from "./plan.ts";

/** A pod that ends creates nothing: after `down -v`, it would bring its claims back. */
function indexByBoard(pod: Pod): readonly string[] {
  const needsClaims = readPerBoardVolumes(pod.metadata).size > 0 || listFormerFolders(pod).length > 0;
  return needsClaims && !isPodFinished(pod) && !isTerminating(pod) ? [boardOfPod(pod) ?? ""] : [];
}

export function perBoardClaimsController(context: ControllerContext, services: ComposeServices): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const podsByBoard = pods.cache.indexBy(indexByBoard);
  const recorder = new EventRecorder(context, "per-board-claims-controller");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    const node = pod && nodes.cache.get(indexByBoard(pod)[0] ?? "");
    if (pod === undefined || node === undefined || services.hasLostWorkload(pod)) return done;
    const wanted = planPerBoardClaims(pod, node, services.find(pod)?.workload);
    for (const claim of wanted) {
      const known = claims.cache.get(objectKey(claim));
      if (known === undefined) await createClaim(claim, pod, signal);
      else await relabelClaim(known, claim, signal);
    }
    // Until the board has renamed the folders, a container that starts again needs them as they are.
    if (listFormerFolders(pod).length > 0 && wanted.length > 0 && wanted.every(hasDirectory)) {
      const { annotations, volumes } = planClaimsForFolders(pod);
      const patch = { metadata: { uid: pod.metadata.uid, annotations }, spec: { volumes } };
      const written = await client.mergePatch(podResource, pod.metadata, patch, signal);
      await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
    }
    return done;
  }

  function hasDirectory(claim: PersistentVolumeClaim): boolean {
    const volume = volumeOfClaim(claims.cache.get(objectKey(claim)), (name) => volumes.cache.get(name));
    return volume?.metadata.annotations?.[createdAnnotation] !== undefined;
  }

  async function createClaim(claim: PersistentVolumeClaim, pod: Pod, signal: AbortSignal): Promise<void> {
    try {
      await client.create(persistentVolumeClaimResource, claim, signal);
    } catch (thrown) {
      // Another service of the board mounts the same volume.
      if (isAlreadyExists(thrown)) return;
      const message = `Cannot create the claim ${claim.metadata.name}: ${messageOf(thrown)}`;
      if (!signal.aborted) recorder.record(pod, { type: "Warning", reason: "FailedCreate", message });
      throw thrown;
    }
  }

  /** Labels a claim that a person has created or restored, and keeps the claims with a project that is renamed. */
  async function relabelClaim(known: PersistentVolumeClaim, wanted: PersistentVolumeClaim, signal: AbortSignal) {
    if (!needsLabels(known, wanted, (project) => services.hasProject(known.metadata.namespace ?? "", project))) return;
    const metadata = { uid: known.metadata.uid, labels: wanted.metadata.labels };
    const written = await client.mergePatch(persistentVolumeClaimResource, known.metadata, { metadata }, signal);
    await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  const listPodKeys = (board: string | undefined) => (board === undefined ? [] : podsByBoard.get(board).map(objectKey));
  return defineController(context, {
    name: "per-board-claims",
    concurrency: 8,
    watches: [
      watch(pods, ({ type, key, object }) => (type !== "deleted" && indexByBoard(object).length > 0 ? [key] : [])),
      watch(claims, ({ object }) => listPodKeys(ownBoardOf(object))),
      watch(volumes, ({ object }) => listPodKeys(object.metadata.labels?.[boardLabel])),
      watch(nodes, (change) =>
        change.type === "updated" && hasSameFolders(change.old, change.object) ? [] : listPodKeys(change.key),
      ),
    ],
    reconcile,
  });
}
