/** Restores the claims that wait for a backup (`contract/restoring.ts`), and then lets their pods start. */

import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { buildHoldPatch, holdReasons, readHold } from "#capabilities/volumes/contract/claim-holds.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { isConflict } from "#client/refusal.ts";
import { epochMs } from "#lib/dates.ts";
import { findDueRequest } from "../contract/data-search.ts";
import { type RestoreRequest, readRestoreRequest, restoreOrder } from "../contract/restoring.ts";
import { Cancellations } from "./cancellations.ts";
import type { ClaimRestorePorts } from "./ports.ts";

const retryMs = 30_000;
/** The retry delay for a missing backup, which only an administrator can provide. */
const missingRetryMs = 600_000;
const noRequest = { [restoreOrder.key]: null, [restoreFailureAnnotation]: null };

export function claimRestoreController(context: ControllerContext, ports: ClaimRestorePorts): Controller {
  const { client, informers } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const recorder = new EventRecorder(context, "backup-controller");
  const restores = new Cancellations();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const claim = claims.cache.get(key);
    if (claim === undefined) return done;
    const request = readRestoreRequest(claim);
    const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
    if (request === undefined) {
      const hasLeftovers = Object.keys(noRequest).some((key) => claim.metadata.annotations?.[key] !== undefined);
      if (hasLeftovers) await annotateClaim(claim, noRequest, signal);
      return done;
    }
    // Waits: the claim gets its volume when its first pod is scheduled, and a board may have newer data.
    if (volume === undefined || findDueRequest(claim) === undefined) return done;
    const outcome = await restores.run(key, signal, async (ended) => {
      const { restoreClaim, timestampNumber } = await import("./restore-claim.ts");
      const owner = readHold(claim)?.owner;
      const aside = owner?.aside ?? timestampNumber(epochMs(context.clock.now()));
      const allow = owner?.claims === undefined ? undefined : () => noteAllowed(claim, aside, ended);
      return restoreClaim(
        client,
        ports,
        { ...request, claim: key, ownBoard: ownBoardOf(claim), volume, aside, allow },
        ended,
      );
    });
    if (outcome === undefined) return done;
    const { message, failure } = outcome;
    if (failure === undefined) {
      await noteRestored(claim, request, message, signal);
      recorder.record(claim, { type: "Normal", reason: "Restored", message });
      return done;
    }
    await annotateClaim(claim, { [restoreFailureAnnotation]: message }, signal);
    recorder.record(claim, { type: "Warning", reason: "RestoreFailed", message });
    return { kind: "after", delayMs: failure === "BackupMissing" ? missingRetryMs : retryMs };
  }

  /** From this write on, the operation waits for the board's answer, and any leader repeats the job with this number. */
  async function noteAllowed(before: PersistentVolumeClaim, aside: number, signal: AbortSignal) {
    for (;;) {
      const claim = await client.get(persistentVolumeClaimResource, before.metadata, signal);
      if (restoreKey(claim) !== restoreKey(before) || (claim.spec.hold?.aside ?? aside) !== aside)
        throw new Error("the request for the backup has changed");
      const patch = { metadata: { resourceVersion: claim.metadata.resourceVersion }, spec: { hold: { aside } } };
      try {
        await client.mergePatch(persistentVolumeClaimResource, claim.metadata, patch, signal);
        return;
      } catch (thrown) {
        if (!isConflict(thrown)) throw thrown;
      }
    }
  }

  /** An operation releases its claims together, so its hold stays, and only stops asking for the backup. */
  async function noteRestored(
    before: PersistentVolumeClaim,
    request: RestoreRequest,
    message: string,
    signal: AbortSignal,
  ) {
    for (;;) {
      const claim = await client.find(persistentVolumeClaimResource, before.metadata, signal);
      if (claim === undefined || claim.metadata.uid !== before.metadata.uid) return;
      const { owner } = readHold(claim) ?? {};
      const isAsked = restoreKey(claim) === restoreKey(before);
      // An operation that was undone too late must learn that the data has changed.
      if (!isAsked && (owner === undefined || owner.id !== before.spec.hold?.id)) return;
      const kept =
        owner?.claims === undefined
          ? undefined
          : { ...holdReasons.prepareBackup(request), owner: { ...owner, aside: undefined } };
      const patch = buildHoldPatch(claim, kept, { ...noRequest, [restoredAnnotation]: message });
      try {
        const written = await client.mergePatch(persistentVolumeClaimResource, claim.metadata, patch, signal);
        return await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
      } catch (thrown) {
        if (!isConflict(thrown)) throw thrown;
      }
    }
  }

  async function annotateClaim(
    { metadata }: PersistentVolumeClaim,
    annotations: Record<string, string | null>,
    signal: AbortSignal,
  ) {
    const patch = { metadata: { uid: metadata.uid, annotations } };
    const written = await client.mergePatch(persistentVolumeClaimResource, metadata, patch, signal);
    await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  function cancelAndRequeue(key: string): string[] {
    restores.cancel(key);
    return [key];
  }

  return defineController(context, {
    name: "claim-restore",
    concurrency: 2,
    watches: [
      watch(claims, (change) =>
        change.type === "updated" && restoreKey(change.old) === restoreKey(change.object)
          ? []
          : cancelAndRequeue(change.key),
      ),
      watch(volumes, (change) => {
        const {
          metadata,
          spec: { claimRef },
        } = change.object;
        const hasStayed =
          change.type === "updated" &&
          change.old.metadata.labels?.[boardLabel] === metadata.labels?.[boardLabel] &&
          change.old.spec.claimRef?.uid === claimRef?.uid;
        return hasStayed || claimRef === undefined ? [] : cancelAndRequeue(`${claimRef.namespace}/${claimRef.name}`);
      }),
    ],
    reconcile,
  });
}

function restoreKey(claim: PersistentVolumeClaim): string {
  const hold = readHold(claim);
  return JSON.stringify([
    claim.metadata.uid,
    claim.spec.volumeName,
    hold?.purpose,
    hold?.owner?.id,
    findDueRequest(claim),
  ]);
}
