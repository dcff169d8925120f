/**
 * Adjusts the volumes and claims that stay in a restored state. Their boards have kept running since the backup, so a
 * decision in that state may be outdated. Decisions that remove or replace data are not carried out again. Pure.
 */

import type { HoldOwner } from "#api/kinds/claim-operation.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { holdPurposeAnnotation } from "#api/rules/volumes/hold-purpose.ts";
import { boardsToReclaim } from "#api/rules/volumes/reclaiming.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { formatReleaseCommand, holdReasons, readHold } from "#capabilities/volumes/contract/claim-holds.ts";
import { type CopyPlan, copyPlanOrder, getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import {
  beginWithAnnotation,
  createdAnnotation,
  discardAnnotation,
  moveToAnnotation,
  promoteToAnnotation,
  restoreFailureAnnotation,
} from "#capabilities/volumes/contract/volume-names.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { isTemporaryClaim } from "../contract/claim-backup.ts";
import { beginSearch, type FirstSearchReason } from "../contract/data-search.ts";
import { restorePathsAnnotation } from "../contract/path-restore.ts";
import { restoreOrder } from "../contract/restoring.ts";

/**
 * Returns adjusted versions of the volumes and claims that need a change. With a `search`, claims that may have data
 * on a board are held until the leader has found their newest data.
 */
export function adjustKeptVolumesAndClaims(
  volumes: readonly PersistentVolume[],
  claims: readonly PersistentVolumeClaim[],
  search: FirstSearchReason | undefined,
): ApiObject[] {
  const named = new Map(volumes.map((volume) => [volume.metadata.name, volume]));
  const adjustClaim = (claim: PersistentVolumeClaim) => {
    const volume = volumeOfClaim(claim, (name) => named.get(name));
    const unblocked = volume && unblockClaim(claim);
    const mixture = findHoldOfMixture(claim, claims);
    if (unblocked !== undefined && mixture !== undefined) return withHold(unblocked, mixture);
    // A claim without a volume may have got one since, which the new state would create again, empty.
    const isNew = claim.spec.volumeName === undefined && claim.metadata.annotations?.[holdAnnotation] === undefined;
    const mayHaveData = isNew || volume?.metadata.labels?.[boardLabel] !== undefined;
    if (search === undefined || !mayHaveData || isTemporaryClaim(claim)) return unblocked;
    return beginSearch(unblocked ?? claim, search, undefined);
  };
  return [
    ...volumes.flatMap((volume) => adjustKeptVolume(volume) ?? []),
    ...claims.flatMap((claim) => adjustClaim(claim) ?? []),
  ];
}

/** Returns the Nodes that had an order to drain them or to discard their directories, without these orders. */
export function adjustKeptNodes(nodes: readonly Node[]): Node[] {
  return nodes
    .filter(({ metadata, spec }) => spec.drain !== undefined || metadata.annotations?.[discardAnnotation] !== undefined)
    .map((node) => ({
      ...node,
      metadata: { ...node.metadata, annotations: omitKeys(node.metadata.annotations, [discardAnnotation]) },
      spec: { ...node.spec, drain: undefined },
      status: { ...node.status, drain: endDrain(node) },
    }));
}

function endDrain({ metadata, status: { drain } }: Node): Node["status"]["drain"] {
  if (drain?.phase !== "Draining") return drain;
  const message = `called off, because the fleet's state was restored or recovered: run \`bramble drain ${metadata.name}\` again`;
  return { ...drain, phase: "Failed", message };
}

/** Drops a restore of paths that was in progress, because it would replace newer data. */
export function withoutPathRestore(schedule: BackupSchedule): BackupSchedule {
  const { metadata } = schedule;
  if (metadata.annotations?.[restorePathsAnnotation] === undefined) return schedule;
  return {
    ...schedule,
    metadata: { ...metadata, annotations: omitKeys(metadata.annotations, [restorePathsAnnotation]) },
  };
}

/** Returns the adjusted volume, or undefined if it needs no change. */
function adjustKeptVolume(volume: PersistentVolume): PersistentVolume | undefined {
  const { metadata, spec } = volume;
  // Set the policy to Retain, because the volume's directory may hold another claim's data by now.
  if (boardsToReclaim(volume).length > 0)
    return { ...volume, spec: { ...spec, persistentVolumeReclaimPolicy: "Retain" } };
  if (metadata.labels?.[boardLabel] === undefined) return undefined;
  const plan = getCopyPlan(volume);
  const annotations = {
    ...omitKeys(metadata.annotations, [moveToAnnotation, promoteToAnnotation, beginWithAnnotation]),
    // Marks the volume as created, so that a missing directory counts as lost data. It may have been used since the
    // backup.
    [createdAnnotation]: "true",
    ...(plan !== undefined && copyPlanOrder.entry(withoutRemovals(plan))),
  };
  return {
    ...volume,
    metadata: { ...metadata, annotations },
    spec: { ...spec, move: undefined },
    status: { ...volume.status, move: undefined },
  };
}

/** Calls off the operation, and removes the hold that blocks a claim's pods. Undefined if it is not blocked. */
function unblockClaim(claim: PersistentVolumeClaim): PersistentVolumeClaim | undefined {
  const { metadata, spec, status } = claim;
  if (metadata.annotations?.[holdAnnotation] === undefined && spec.operation === undefined) return undefined;
  const annotations = omitKeys(metadata.annotations, [
    holdAnnotation,
    holdPurposeAnnotation,
    restoreOrder.key,
    restoreFailureAnnotation,
  ]);
  return {
    ...claim,
    metadata: { ...metadata, annotations },
    spec: { ...spec, hold: undefined, operation: undefined },
    status: { ...status, operation: undefined },
  };
}

/** An operation that has begun to replace a group's data is not carried out again, so a person must decide. */
function findHoldOfMixture(
  claim: PersistentVolumeClaim,
  claims: readonly PersistentVolumeClaim[],
): HoldOwner | undefined {
  const { name, namespace } = claim.metadata;
  const owner = readHold(claim)?.owner;
  const group = owner?.claims;
  if (owner === undefined || group === undefined) return undefined;
  const first = claims.find(({ metadata }) => metadata.namespace === namespace && metadata.name === group[0]);
  const { id, phase } = first?.status.operation ?? {};
  const hasBegun = id === owner.id && group.length > 1 && (phase === "Acting" || phase === "Halted");
  if (!hasBegun && owner.problem === undefined) return undefined;
  const problem = `${group.join(", ")} may have data of different moments: restore them again. To start the pods on the data as it is, release each claim, as with \`${formatReleaseCommand(name, namespace)}\``;
  return { ...owner, text: holdReasons.mixture.text, problem };
}

function withHold(claim: PersistentVolumeClaim, hold: HoldOwner): PersistentVolumeClaim {
  const { metadata, spec } = claim;
  const annotations = { ...metadata.annotations, [holdAnnotation]: hold.text };
  return { ...claim, metadata: { ...metadata, annotations }, spec: { ...spec, hold } };
}

/** Cancels planned removals and moves: the volume may have returned to a board that was to remove its data. */
function withoutRemovals(plan: CopyPlan): CopyPlan {
  const former = plan.former.map((entry) => ({ ...entry, fate: "aside" as const }));
  return { ...plan, former, dropped: [], stage: undefined, moveTo: undefined };
}

function omitKeys(
  annotations: Readonly<Record<string, string>> | undefined,
  keys: readonly string[],
): Record<string, string> {
  return Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !keys.includes(key)));
}
