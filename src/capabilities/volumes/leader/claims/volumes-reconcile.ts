/** Updates the phases of volumes, and releases or deletes volumes whose claims are gone. */

import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { hasMountedVolumes } from "#api/rules/volumes/host-path-boards.ts";
import { boardsWithData } from "#api/rules/volumes/reclaiming.ts";
import { boardLabel, usedOnAnnotation } from "#api/volume-names.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByClaimKey } from "#controllers/indexes.ts";
import { unreachable } from "#lib/assert.ts";
import { planVolume } from "./plan.ts";

export function volumesController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const recorder = new EventRecorder(context, "persistentvolume-controller");

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const volume = volumes.cache.get(name);
    if (volume === undefined) return done;
    const { claimRef } = volume.spec;
    const cached = claims.cache.get(`${claimRef?.namespace ?? ""}/${claimRef?.name ?? ""}`);
    // A missing claim leads to the deletion of its data, so this asks the API instead of the cache.
    const claim =
      claimRef?.uid === undefined || cached?.metadata.uid === claimRef.uid
        ? cached
        : await client.find(
            persistentVolumeClaimResource,
            { name: claimRef.name ?? "", namespace: claimRef.namespace },
            signal,
          );
    const own = claim?.metadata.uid === claimRef?.uid ? claim : undefined;
    const board = volume.metadata.labels?.[boardLabel];
    const plan = planVolume(volume, own, board === undefined || nodes.cache.get(board) !== undefined, {
      nodes: new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node])),
      pods: own === undefined ? [] : podsByClaim.get(objectKey(own)),
    });
    const { uid, resourceVersion } = volume.metadata;
    switch (plan.step) {
      case "none":
        return done;
      case "setPhase": {
        const status = { ...volume.status, phase: plan.phase, lastPhaseTransitionTime: formatTime(clock.now()) };
        const written = await client.updateStatus(persistentVolumeResource, { ...volume, status }, signal);
        await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
        return { kind: "after", delayMs: 0 };
      }
      case "delete":
        await client.delete(persistentVolumeResource, { name }, { preconditions: { uid } }, signal);
        return done;
      case "noteBoards": {
        const annotations = { [usedOnAnnotation]: plan.boards.join(",") };
        const metadata = { uid, resourceVersion, annotations };
        await client.mergePatch(persistentVolumeResource, { name }, { metadata }, signal);
        return done;
      }
      case "makeAvailable": {
        const metadata = { uid, resourceVersion, annotations: { [usedOnAnnotation]: null } };
        const patch = { metadata, spec: { claimRef: null } };
        await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
        recorder.record(volume, { type: "Normal", reason: "VolumeRecycled", message: "Volume recycled" });
        return done;
      }
      case "explain":
        recorder.record(volume, { ...plan, type: "Warning" });
        return done;
      case "addFinalizer":
      case "removeFinalizer": {
        const others = (volume.metadata.finalizers ?? []).filter((finalizer) => finalizer !== plan.finalizer);
        const finalizers = plan.step === "addFinalizer" ? [...others, plan.finalizer] : others;
        await client.mergePatch(
          persistentVolumeResource,
          { name },
          { metadata: { uid, resourceVersion, finalizers } },
          signal,
        );
        return done;
      }
      default:
        return unreachable(plan);
    }
  }

  return defineController(context, {
    name: "volumes",
    concurrency: 4,
    for: persistentVolumeResource,
    watches: [
      watch(claims, ({ type, object: { spec } }) =>
        type === "deleted" && spec.volumeName !== undefined ? [spec.volumeName] : [],
      ),
      watch(pods, (change) => {
        const isSame =
          change.type === "updated" &&
          change.old.spec.nodeName === change.object.spec.nodeName &&
          hasMountedVolumes(change.old) === hasMountedVolumes(change.object);
        return isSame
          ? []
          : indexByClaimKey(change.object).flatMap((key) => claims.cache.get(key)?.spec.volumeName ?? []);
      }),
      watch(nodes, ({ type, object: { metadata: node } }) =>
        type === "deleted"
          ? Array.from(volumes.cache.values())
              .filter((volume) => {
                const isHere = volume.metadata.labels?.[boardLabel] === node.name;
                return isHere || boardsWithData(volume)?.includes(node.name) === true;
              })
              .map(objectKey)
          : [],
      ),
    ],
    reconcile,
  });
}
