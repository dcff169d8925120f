/** Records on each provisioned volume that its directory has existed, and reports a missing one on the claim. */

import { nodeResource } from "../../../../api/kinds/node.ts";
import { persistentVolumeResource } from "../../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../../api/kinds/persistent-volume-claim.ts";
import { podResource } from "../../../../api/kinds/pod.ts";
import { storageClassResource } from "../../../../api/kinds/storage/storage-class.ts";
import { findCondition, withCondition } from "../../../../api/meta/condition.ts";
import { formatTime } from "../../../../api/meta/time.ts";
import { storageClassNamed } from "../../../../api/rules/volumes/storage-class-name.ts";
import { boardLabel } from "../../../../api/volume-names.ts";
import { type Controller, done, type Outcome } from "../../../../client/controller.ts";
import type { ControllerContext } from "../../../../client/controller-context.ts";
import { defineController, watch } from "../../../../client/define-controller.ts";
import { EventRecorder } from "../../../../client/event-recorder.ts";
import { objectKey } from "../../../../client/object-cache.ts";
import { indexByClaimKey } from "../../../../controllers/indexes.ts";
import { StatusWriter } from "../../../../controllers/status-writer.ts";
import { dataMissingCondition, volumeReportAnnotation } from "../../contract/volume-names.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";
import { describeMissingData, planAnnotations, type VolumeFacts } from "./plan.ts";

const reason = "DataMissing";

export function volumeDataController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const volumes = informers.for(persistentVolumeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const classes = informers.for(storageClassResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const recorder = new EventRecorder(context, "persistentvolume-controller");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const volume = volumes.cache.get(name);
    const board = volume?.metadata.labels?.[boardLabel];
    if (volume === undefined || board === undefined) return done;
    const { claimRef, storageClassName = "" } = volume.spec;
    const named = claims.cache.get(`${claimRef?.namespace}/${claimRef?.name}`);
    const claim = named?.metadata.uid === claimRef?.uid ? named : undefined;
    if (claim === undefined && volume.metadata.deletionTimestamp !== undefined) return done;
    const facts: VolumeFacts = {
      volume,
      board,
      claim,
      storageClass: storageClassNamed(storageClassName, Array.from(classes.cache.values())),
      pods: claim === undefined ? [] : podsByClaim.get(objectKey(claim)),
      reports: new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, volumeReportOf(node)])),
    };
    const annotations = planAnnotations(facts);
    if (Object.keys(annotations).length > 0) {
      const { uid, resourceVersion } = volume.metadata;
      const patch = { metadata: { uid, resourceVersion, annotations } };
      const written = await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
      await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
    }
    return claim?.status.phase === "Bound"
      ? writeDataMissingCondition(claim, describeMissingData(facts, claim), signal)
      : done;
  }

  async function writeDataMissingCondition(
    claim: PersistentVolumeClaim,
    message: string | undefined,
    signal: AbortSignal,
  ) {
    const known = claim.status.conditions;
    if (message === findCondition(known, dataMissingCondition)?.message) return done;
    const now = formatTime(clock.nowMs());
    const conditions =
      message === undefined
        ? known?.filter(({ type }) => type !== dataMissingCondition)
        : withCondition(known, { type: dataMissingCondition, status: "True", reason, message }, now);
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
    if (message !== undefined) recorder.record(claim, { type: "Warning", reason, message });
    return done;
  }

  const all = () => Array.from(volumes.cache.values(), objectKey);
  return defineController(context, {
    name: "volume-data",
    concurrency: 2,
    for: persistentVolumeResource,
    watches: [
      watch(claims, ({ object: { spec } }) => (spec.volumeName === undefined ? [] : [spec.volumeName])),
      watch(classes, all),
      // Any board's new report affects all volumes, because the data of a missing directory may be on any board.
      watch(nodes, (change) => {
        const reportOf = ({ metadata }: typeof change.object) => metadata.annotations?.[volumeReportAnnotation];
        return change.type === "updated" && reportOf(change.old) === reportOf(change.object) ? [] : all();
      }),
      watch(pods, ({ object }) =>
        indexByClaimKey(object).flatMap((key) => claims.cache.get(key)?.spec.volumeName ?? []),
      ),
    ],
    reconcile,
  });
}
