/** Records on each provisioned volume how far its data has got, and reports missing or older data on the claim. */

import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { boardReplaced } from "#api/rules/scheduling/board-taints.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByClaimKey } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { sameJson } from "#lib/same-json.ts";
import { readCopyReports } from "../../contract/copy-report.ts";
import { listDataInstances } from "../../contract/data-instances.ts";
import type { BackupReader } from "../../contract/volume-additions.ts";
import { copyReportsAnnotation, dataMissingCondition, volumeReportAnnotation } from "../../contract/volume-names.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";
import { computeDataCondition, type DataCondition } from "./advice.ts";
import { choosePosition, needsReplacedData, planAnnotations, type VolumeFacts } from "./plan.ts";

export function volumeDataController<T extends ApiObject>(
  context: ControllerContext,
  backupReader: BackupReader<T>,
): Controller {
  const { client, informers, clock } = context;
  const volumes = informers.for(persistentVolumeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const classes = informers.for(storageClassResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const backupRecords = informers.for(backupReader.resource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const recorder = new EventRecorder(context, "persistentvolume-controller");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);
  const volumeStatus = new StatusWriter(context, persistentVolumeResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const volume = volumes.cache.get(name);
    const board = volume?.metadata.labels?.[boardLabel];
    if (volume === undefined || board === undefined) return done;
    const { claimRef, storageClassName = "" } = volume.spec;
    const named = claims.cache.get(`${claimRef?.namespace}/${claimRef?.name}`);
    const claim = named?.metadata.uid === claimRef?.uid ? named : undefined;
    if (claim === undefined && volume.metadata.deletionTimestamp !== undefined) return done;
    const allNodes = Array.from(nodes.cache.values());
    const node = nodes.cache.get(board);
    const hasPromoted = (each: Node) => readCopyReports(each).get(name)?.promoted !== undefined;
    const claimName = { namespace: claimRef?.namespace ?? "", name: claimRef?.name ?? "" };
    // A restore for a removed board also needs a new board, which the general advice asks for.
    const backups = backupReader.listInstances(
      claimName,
      volume.status.position?.lineage,
      node === undefined ? [] : Array.from(backupRecords.cache.values()),
    );
    const facts: VolumeFacts = {
      volume,
      board,
      claim,
      storageClass: storageClassNamed(storageClassName, Array.from(classes.cache.values())),
      pods: claim === undefined ? [] : podsByClaim.get(objectKey(claim)),
      reports: new Map(allNodes.map((each) => [each.metadata.name, volumeReportOf(each)])),
      instances: listDataInstances({
        claim: claimName,
        volumeName: name,
        volumes: Array.from(volumes.cache.values()),
        nodes: allNodes,
        backups,
      }),
      isReplaced: node !== undefined && isReplaced(node),
      standbysWithOwnData: allNodes.filter(hasPromoted).map(({ metadata }) => metadata.name),
    };
    const annotations = planAnnotations(facts);
    if (Object.keys(annotations).length > 0) {
      const { uid, resourceVersion } = volume.metadata;
      const patch = { metadata: { uid, resourceVersion, annotations } };
      const written = await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
      await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
      return { kind: "after", delayMs: 0 };
    }
    const keepsReplacedData = needsReplacedData(facts) || undefined;
    const status = { ...volume.status, position: choosePosition(facts), keepsReplacedData };
    await volumeStatus.write(volume, status, undefined, signal);
    return claim?.status.phase === "Bound"
      ? writeDataMissingCondition(claim, computeDataCondition(facts, claim), signal)
      : done;
  }

  async function writeDataMissingCondition(
    claim: PersistentVolumeClaim,
    condition: DataCondition | undefined,
    signal: AbortSignal,
  ) {
    const known = claim.status.conditions;
    if (condition?.message === findCondition(known, dataMissingCondition)?.message) return done;
    const now = formatTime(clock.now());
    const conditions =
      condition === undefined
        ? known?.filter(({ type }) => type !== dataMissingCondition)
        : withCondition(known, { type: dataMissingCondition, status: "True", ...condition }, now);
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
    if (condition !== undefined) recorder.record(claim, { type: "Warning", ...condition });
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
      watch(backupRecords, (change) =>
        change.type === "updated" &&
        sameJson(backupReader.selectUsedFields(change.old), backupReader.selectUsedFields(change.object))
          ? []
          : all(),
      ),
      // Any board's new report affects all volumes, because the data of a missing directory may be on any board.
      watch(nodes, (change) =>
        change.type === "updated" && sameJson(listUsedFacts(change.old), listUsedFacts(change.object)) ? [] : all(),
      ),
      watch(pods, ({ object }) =>
        indexByClaimKey(object).flatMap((key) => claims.cache.get(key)?.spec.volumeName ?? []),
      ),
    ],
    reconcile,
  });
}

function listUsedFacts(node: Node): readonly unknown[] {
  const { annotations = {} } = node.metadata;
  const reports = [volumeReportAnnotation, copyReportsAnnotation].map((key) => annotations[key] ?? "");
  return [...reports, isNodeReady(node), isReplaced(node)];
}

function isReplaced({ status }: Node): boolean {
  return findCondition(status.conditions, "Ready")?.reason === boardReplaced;
}
