/** Binds PersistentVolumeClaims to volumes, and protects claims that pods use from deletion. */

import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { dataSourceOf } from "#api/rules/volumes/data-source.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByClaimKey } from "#controllers/indexes.ts";
import { unreachable } from "#lib/assert.ts";
import { hasSameFolders } from "#migrations/contract/former-folders.ts";
import type { BackupReader } from "../../contract/volume-additions.ts";
import { claimMetadataAnnotation } from "../../contract/volume-origin.ts";
import { bindCompletedAnnotation, boundByControllerAnnotation, claimProtectionFinalizer } from "./names.ts";
import { type ClaimStep, planClaim } from "./plan.ts";

export function claimsController<T extends ApiObject>(
  context: ControllerContext,
  backups: BackupReader<T>,
): Controller {
  const { client, informers } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const classes = informers.for(storageClassResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const schedules = informers.for(backups.resource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const recorder = new EventRecorder(context, "persistentvolume-controller");
  /** The last message for each waiting claim, so that it is recorded only once. */
  const explained = new Map<string, string>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const claim = claims.cache.get(key);
    if (claim === undefined) return done;
    const origin = cloneSourceKey(claim);
    const next = planClaim({
      claim,
      source: origin === undefined ? undefined : claims.cache.get(origin),
      pods: podsByClaim.get(key),
      hasSavedFolder: () =>
        backups.hasOnlyFolder(
          { name: claim.metadata.name, namespace: claim.metadata.namespace ?? "" },
          schedules.cache.list(),
        ),
      volumes: new Map(Array.from(volumes.cache.values(), (volume) => [volume.metadata.name, volume])),
      classes: Array.from(classes.cache.values()),
      nodes: new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node])),
    });
    return applyStep(claim, next, signal);
  }

  /** Takes one step. The outcome asks for another reconcile until no step is left. */
  async function applyStep(claim: PersistentVolumeClaim, next: ClaimStep, signal: AbortSignal): Promise<Outcome> {
    const { metadata } = claim;
    switch (next.step) {
      case "none":
        return done;
      case "explain":
        recordEventOnce(claim, next);
        return done;
      case "protect":
        return updateClaim({
          ...claim,
          metadata: { ...metadata, finalizers: [...(metadata.finalizers ?? []), claimProtectionFinalizer] },
        });
      case "unprotect": {
        const finalizers = metadata.finalizers?.filter((name) => name !== claimProtectionFinalizer);
        await client.update(persistentVolumeClaimResource, { ...claim, metadata: { ...metadata, finalizers } }, signal);
        return done;
      }
      case "noteClaim": {
        const { name, uid } = next.volume.metadata;
        const patch = { metadata: { uid, annotations: { [claimMetadataAnnotation]: next.text ?? null } } };
        return waitForVolumeCache(await client.mergePatch(persistentVolumeResource, { name }, patch, signal));
      }
      case "createVolume":
        return waitForVolumeCache(await client.create(persistentVolumeResource, next.volume, signal));
      case "reserveVolume":
        return waitForVolumeCache(
          await client.update(persistentVolumeResource, withClaimRef(next.volume, claim), signal),
        );
      case "growVolume": {
        const { spec } = next.volume;
        const capacity = { ...spec.capacity, ...claim.spec.resources.requests };
        const grown = { ...next.volume, spec: { ...spec, capacity } };
        return waitForVolumeCache(await client.update(persistentVolumeResource, grown, signal));
      }
      case "bindClaim": {
        const annotations = {
          ...metadata.annotations,
          [bindCompletedAnnotation]: "yes",
          [boundByControllerAnnotation]: "yes",
        };
        return updateClaim({
          ...claim,
          metadata: { ...metadata, annotations },
          spec: { ...claim.spec, volumeName: next.volume.metadata.name },
        });
      }
      case "setStatus": {
        const written = await client.updateStatus(
          persistentVolumeClaimResource,
          { ...claim, status: next.status },
          signal,
        );
        await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
        return again;
      }
      default:
        return unreachable(next);
    }

    async function updateClaim(wanted: PersistentVolumeClaim): Promise<Outcome> {
      const written = await client.update(persistentVolumeClaimResource, wanted, signal);
      await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
      return again;
    }

    async function waitForVolumeCache(volume: PersistentVolume): Promise<Outcome> {
      await volumes.whenCaughtUp(volume.metadata.resourceVersion, signal);
      return again;
    }
  }

  function recordEventOnce(
    claim: PersistentVolumeClaim,
    { type, reason, message }: Extract<ClaimStep, { step: "explain" }>,
  ): void {
    const key = objectKey(claim);
    if (explained.get(key) === message) return;
    explained.set(key, message);
    recorder.record(claim, { type, reason, message });
  }

  claims.onChange(({ type, key }) => {
    if (type === "deleted") explained.delete(key);
  });
  const unboundClaimKeys = () =>
    Array.from(claims.cache.values())
      .filter(({ status }) => status.phase !== "Bound")
      .map(objectKey);
  return defineController(context, {
    name: "volumes/claims",
    concurrency: 4,
    for: persistentVolumeClaimResource,
    watches: [
      watch(pods, (change) => {
        const isSame =
          change.type === "updated" &&
          change.old.spec.nodeName === change.object.spec.nodeName &&
          change.old.status.phase === change.object.status.phase;
        return isSame ? [] : indexByClaimKey(change.object);
      }),
      watch(volumes, ({ object: { spec } }) =>
        spec.claimRef === undefined
          ? unboundClaimKeys()
          : [`${spec.claimRef.namespace ?? ""}/${spec.claimRef.name ?? ""}`],
      ),
      watch(classes, unboundClaimKeys),
      watch(nodes, (change) =>
        change.type === "updated" && hasSameFolders(change.old, change.object) ? [] : unboundClaimKeys(),
      ),
      watch(claims, ({ object }) => {
        const key = objectKey(object);
        return unboundClaimKeys().filter((other) => cloneSourceKey(claims.cache.get(other)) === key);
      }),
    ],
    reconcile,
  });
}

function cloneSourceKey(claim: PersistentVolumeClaim | undefined): string | undefined {
  if (claim === undefined) return undefined;
  const { namespace } = claim.metadata;
  const source = dataSourceOf(claim.spec, namespace);
  return source !== undefined && "claim" in source ? `${namespace}/${source.claim}` : undefined;
}

const again: Outcome = { kind: "after", delayMs: 0 };

/** The volume with the claim's name and uid in `claimRef`, which reserves it for this claim. */
function withClaimRef(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume {
  const { name, namespace, uid } = claim.metadata;
  const claimRef = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name,
    ...(namespace && { namespace }),
    ...(uid && { uid }),
  };
  return { ...volume, spec: { ...volume.spec, claimRef } };
}
