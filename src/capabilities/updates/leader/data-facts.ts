/** Reads from the leader's caches which data a workload and its application write, and which of it the boards can keep before an update. */

import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { applicationKey, findGroup } from "#api/rules/applications/application-ref.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";
import { readPerBoardVolumes } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { boardLabel, localProvisioner } from "#api/volume-names.ts";
import { type KeepOrder, readKeepOrder } from "#capabilities/volumes/contract/keep-order.ts";
import { trashRetentionMs } from "#capabilities/volumes/contract/trash-time.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import { provisionedByAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { type KeptReport, type Trashed, volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { templateResources } from "#controllers/cached-claim-ties.ts";
import { memoize } from "#lib/memoize.ts";
import { imageUpdateKey, imageUpdateResource } from "../contract/image-update.ts";
import { listWrittenClaimTemplates } from "../contract/update-request.ts";

export interface KeptVolume {
  readonly name: string;
  readonly claim: string;
  readonly board: string;
  /** False if only other services of the application write it. */
  readonly isOwn: boolean;
  readonly isOnline: boolean;
  readonly order: KeepOrder | undefined;
  readonly reports: readonly KeptReport[];
  /** What the boards' trashes have of it from before updates. */
  readonly entries: readonly Trashed[];
}

export interface DataFacts {
  readonly volumes: readonly KeptVolume[];
  /** Names the data that no board can keep, such as `the host path /srv/db`. */
  readonly unkept: readonly string[];
  /** Whether other services of the application write some of `volumes`. */
  readonly isTogether: boolean;
  /** The claims of those services that no board can keep. */
  readonly unkeptClaims: readonly string[];
  /** One of those services whose own update has not proved itself yet, as `deployment/web`. */
  readonly unsettled: string | undefined;
}

export function readDataFacts(informers: SharedInformers, workload: Workload): DataFacts {
  const others = listOtherServices(informers, workload);
  const listVolumes = (writers: readonly Workload[]) =>
    [...new Set(writers.flatMap((writer) => listWrittenClaims(informers, writer)))].flatMap((name) => {
      const claim = informers.for(persistentVolumeClaimResource).cache.get(`${workload.metadata.namespace}/${name}`);
      const volume = volumeOfClaim(claim, (key) => informers.for(persistentVolumeResource).cache.get(key));
      return volume === undefined ? [] : { name, volume, isKept: workload.kind !== "CronJob" && canBeKept(volume) };
    });
  const own = listVolumes([workload]);
  const beside = listVolumes(others).filter(({ name }) => !own.some((each) => each.name === name));
  const all = [...own, ...beside];
  const isTogether = beside.some(({ volume, isKept }) => isKept && hadDirectory(volume));
  const paths = [workload, ...others].flatMap(listUnkeptPlaces);
  const volumes = all
    .filter(({ volume, isKept }) => isKept && hadDirectory(volume))
    .map((each) => ({
      ...describeVolume(informers, each.volume, each.name),
      isOwn: own.includes(each),
    }));
  return {
    volumes,
    unkept: [...new Set(paths), ...all.flatMap(({ name, isKept }) => (isKept ? [] : `the claim ${name}`))],
    isTogether,
    unkeptClaims: beside.flatMap(({ name, volume, isKept }) => (isKept || volume.spec.nfs !== undefined ? [] : name)),
    unsettled: others
      .filter((other) => isUpdateOnTrial(informers, other, volumes))
      .map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`)
      .sort()[0],
  };
}

/** An update cannot wait until every board of a fleet has kept its own claims, because some board is always offline. */
function listUnkeptPlaces(writer: Workload): readonly string[] {
  const template = getTemplate(writer);
  const perBoard = readPerBoardVolumes(template.metadata);
  return listWrittenData(template).flatMap(({ nfs, hostPath, persistentVolumeClaim: claim }) => {
    if (claim !== undefined) return perBoard.has(claim.claimName) ? `each board's volume ${claim.claimName}` : [];
    return nfs === undefined ? `the host path ${hostPath?.path}` : `${nfs.server}:${nfs.path}`;
  });
}

function indexByApplication({ metadata }: ApiObject): readonly string[] {
  const group = findGroup(metadata);
  return group === undefined ? [] : [applicationKey({ ...group, namespace: metadata.namespace ?? "" })];
}

/** Lists the other workloads and Jobs of the project or release. No data is kept for the update of a CronJob. */
function listOtherServices(informers: SharedInformers, workload: Workload): readonly Workload[] {
  const [application] = indexByApplication(workload);
  if (application === undefined || workload.kind === "CronJob") return [];
  const all = templateResources.flatMap((kind) =>
    informers.for(kind).cache.indexBy(indexByApplication).get(application),
  );
  // A Job has its template where a Deployment has it.
  return (all as readonly Workload[])
    .filter(({ metadata }) => metadata.uid !== workload.metadata.uid)
    .sort((one, other) => (imageUpdateKey(one) < imageUpdateKey(other) ? -1 : 1));
}

/** Includes the claims that a StatefulSet's present members get from its templates. */
function listWrittenClaims(informers: SharedInformers, workload: Workload): readonly string[] {
  const written = listWrittenData(getTemplate(workload));
  const perBoard = readPerBoardVolumes(getTemplate(workload).metadata);
  const named = written
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    .filter((name) => !perBoard.has(name));
  if (workload.kind !== "StatefulSet") return named;
  const { metadata, spec } = workload;
  const length = Math.min(spec.replicas, informers.for(persistentVolumeClaimResource).cache.size);
  const members = Array.from({ length }, (_, place) => `${metadata.name}-${(spec.ordinals?.start ?? 0) + place}`);
  const templates = listWrittenClaimTemplates(workload);
  return [...named, ...templates.flatMap((template) => members.map((member) => `${template}-${member}`)).sort()];
}

/** The trash has the data of few updates, so those of further services would push out what an undo needs. */
function isUpdateOnTrial(informers: SharedInformers, workload: Workload, volumes: readonly KeptVolume[]): boolean {
  if (workload.kind !== "Deployment" && workload.kind !== "StatefulSet") return false;
  const kept = informers.for(imageUpdateResource).cache.get(imageUpdateKey(workload))?.status.data?.kept;
  if (!volumes.some(({ entries }) => entries.some(({ update }) => update === kept?.update))) return false;
  const { observedGeneration = 0, replicas = 0, availableReplicas = 0 } = workload.status;
  return (
    observedGeneration < (workload.metadata.generation ?? 0) ||
    availableReplicas < Math.max(replicas, workload.spec.replicas)
  );
}

/** By volume. The entries stay on their board when the volume moves. */
const indexKeptEntries = memoize((nodes: readonly Node[]) => {
  const entries = nodes
    .flatMap((node) => volumeReportOf(node)?.trash ?? [])
    .filter(({ update }) => update !== undefined);
  return Map.groupBy(entries, ({ name }) => name);
});

function canBeKept(volume: PersistentVolume): boolean {
  const isOwn = volume.metadata.annotations?.[provisionedByAnnotation] === localProvisioner;
  return isOwn && volume.spec.local !== undefined && trashRetentionMs(volume) > 0;
}

function describeVolume(
  informers: SharedInformers,
  volume: PersistentVolume,
  claim: string,
): Omit<KeptVolume, "isOwn"> {
  const { name, labels } = volume.metadata;
  const board = labels?.[boardLabel] ?? "";
  const node = informers.for(nodeResource).cache.get(board);
  return {
    name,
    claim,
    board,
    isOnline: node !== undefined && isNodeReady(node),
    order: readKeepOrder(volume),
    reports: (node && volumeReportOf(node))?.kept?.filter((report) => report.volume === name) ?? [],
    entries: indexKeptEntries(informers.for(nodeResource).cache.list()).get(name) ?? [],
  };
}
