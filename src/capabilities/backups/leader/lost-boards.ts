/** Changes a restored state so that it fits new boards, whatever their names and their number. Pure. */

import { isMirrorPod } from "#api/kinds/mirror-pod.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";
import { formatPosition } from "#capabilities/volumes/contract/position.ts";
import { objectKey } from "#client/object-cache.ts";
import { claimKeyOfFormerFolder } from "#migrations/contract/former-folders.ts";
import {
  type Backup,
  findLastGroupBackup,
  findSavedClaim,
  hasStateFromBeforeTheft,
  listBackupsUpTo,
  listClaimsSavedAfterState,
} from "../contract/backup-catalogue.ts";
import {
  type BackedUpSource,
  type BackupSchedule,
  backedUpCondition,
  backupNowAnnotation,
  formatRepositoryLocation,
} from "../contract/backup-schedule.ts";
import { isTemporaryClaim } from "../contract/claim-backup.ts";
import { beginSearch, type FirstSearchReason } from "../contract/data-search.ts";
import { parsePathKey, pathKey } from "../contract/path-key.ts";
import { describeNewerBackup } from "../contract/restore/newer-backup.ts";
import type { RestoreRequest } from "../contract/restoring.ts";
import { listSavedPaths, toStatusLists } from "../contract/source-entries.ts";
import { toClaimAwaitingRestore } from "../contract/waiting-claim.ts";
import { buildOwnNode, findReplacedBoard, listSavedFolders, type SavedFolder, withPathsOnHeir } from "./heir-board.ts";
import { adjustKeptNodes, adjustKeptVolumesAndClaims, withoutPathRestore } from "./kept-volumes.ts";

export interface RestoredObjects {
  readonly nodes: readonly Node[];
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  readonly schedules: readonly BackupSchedule[];
}

export interface NewFleet {
  readonly backup: Backup;
  /** All backups in the repository, newest first. */
  readonly backups: readonly Backup[];
  /** The board of the only voter. */
  readonly node: string;
  /** The current address of the backup repository. */
  readonly repository: string;
  readonly allowSystemDisk: boolean;
  /** Boards that still have their data. */
  readonly keptBoards: readonly string[];
  /** Whether the original fleet may still be running beside the restored one. */
  readonly isSecondFleet: boolean;
  /** No pod is placed on the voter's board until it is uncordoned. */
  readonly isCordoned?: boolean;
  /** A person has given up the fleet that the voter's board had founded, with its data. */
  readonly replacesFleet?: boolean;
  /** The uid of the Node of the voter's board. */
  readonly nodeUid?: string;
}

export interface FleetChanges {
  readonly put: readonly ApiObject[];
  readonly remove: readonly ApiObject[];
  readonly lostBoards: readonly string[];
  /** `<namespace>/<name>` of the claims that wait for their data. */
  readonly waiting: readonly string[];
  /** For each of those that belongs to a board: that board. It waits for a board of this name. */
  readonly ownBoards: ReadonlyMap<string, string | undefined>;
  /** The claims of lost boards that have a copy on a kept board. These claims keep their volumes. */
  readonly copied: readonly string[];
  /** True if claims wait for the reports of boards. */
  readonly isSearching: boolean;
  /** The claims whose volumes were created manually on a board. */
  readonly byHand: readonly string[];
  /** The lost board whose place the voter's board takes. */
  readonly heirOf: string | undefined;
  /** The labels that people gave that board. */
  readonly labels: Readonly<Record<string, string>>;
  readonly folders: readonly SavedFolder[];
  /** The paths that backups have of the other lost boards, each with the newest backup up to the chosen one. */
  readonly paths: readonly (BoardPath & { readonly backup: string })[];
  /** A warning for each claim and path that gets an older backup than its last one. */
  readonly newerBackups: readonly string[];
  /** The claims that the state lacks, but whose data was saved after it. */
  readonly missingClaims: readonly string[];
}

/**
 * Deletes the Nodes of lost boards, to free their names, together with their pods and volumes. The claims stay, and
 * get their backups wherever their pods are scheduled, unless a board turns out to have newer data.
 */
export function planLostBoardRemoval(objects: RestoredObjects, fleet: NewFleet): FleetChanges {
  const { backup, keptBoards } = fleet;
  const isLost = (board: string | undefined) => board !== undefined && !keptBoards.includes(board);
  const nodes = objects.nodes.filter(({ metadata }) => isLost(metadata.name));
  const pods = objects.pods.filter((pod) => isLost(pod.spec.nodeName) && !isPodFinished(pod));
  // Whether no controller would recreate the pod after its deletion.
  const isUnmanagedPod = (pod: Pod) => controllerOf(pod) === undefined && !isMirrorPod(pod) && !isTerminating(pod);
  const claimsBoundTo = (volumes: readonly PersistentVolume[]) => {
    const named = new Map(volumes.map((volume) => [volume.metadata.name, volume]));
    return objects.claims.filter((claim) => volumeOfClaim(claim, (name) => named.get(name)) !== undefined);
  };
  const stranded = objects.volumes.filter(({ metadata }) => isLost(metadata.labels?.[boardLabel]));
  // A volume stays for its copy on a kept board. Whether that is newer than the backup shows when the board reports.
  const isCopied = (volume: PersistentVolume) =>
    getCopyPlan(volume)?.keepers.some((keeper) => keptBoards.includes(keeper)) === true;
  const volumes = stranded.filter((volume) => !isCopied(volume));
  const byHand = objects.volumes.filter(
    ({ metadata, spec }) => metadata.labels?.[boardLabel] === undefined && (spec.local ?? spec.hostPath) !== undefined,
  );
  const kept = objects.volumes.filter((volume) => !volumes.includes(volume));
  const waiting = claimsBoundTo(volumes).filter((claim) => !isTemporaryClaim(claim));
  const copied = claimsBoundTo(stranded.filter(isCopied));
  const search = chooseSearch(objects.nodes, fleet);
  const lost = findReplacedBoard(objects.nodes, fleet);
  const heirOf = lost?.metadata.name;
  const own = buildOwnNode(lost, fleet);
  const schedule = objects.schedules.find(({ metadata }) => metadata.name === backup.schedule);
  // A folder that a claim has taken over comes back through that claim. Its own backups are older.
  const claimKeys = new Set(objects.claims.map(objectKey));
  const isTakenOver = (place: BoardPath) => claimKeys.has(claimKeyOfFormerFolder(pathKey(place)) ?? "");
  const paths = listPathsInBackups(fleet).filter((place) => isLost(place.board) && !isTakenOver(place));
  const requestFor = (claim: PersistentVolumeClaim) => buildRequest(claim, objects.volumes, fleet);
  // Without a backup, nothing is decided for a copied claim: it stays as that of any lost board.
  const copiedAndSaved = copied.filter((claim) => findLastGroupBackup(fleet.backups, backup.id, objectKey(claim)));
  const otherClaims = objects.claims.filter((claim) => !copiedAndSaved.includes(claim));
  return {
    put: [
      ...pods.filter(isUnmanagedPod).map((pod) => ({
        ...pod,
        spec: { ...pod.spec, nodeName: undefined, ephemeralContainers: undefined },
        status: { phase: "Pending" },
      })),
      ...waiting.map((claim) =>
        beginSearch(toClaimAwaitingRestore(claim, requestFor(claim)), search ?? "NoNewerData", requestFor(claim)),
      ),
      ...copiedAndSaved.map((claim) => beginSearch(claim, "WaitingForKeptBoards", requestFor(claim))),
      ...adjustKeptNodes(objects.nodes.filter((node) => !nodes.includes(node))),
      ...adjustKeptVolumesAndClaims(kept, otherClaims, search),
      ...objects.schedules.map((each) =>
        adjustRestoredSchedule(withPathsOnHeir(withoutPathRestore(each), heirOf, fleet.node), fleet),
      ),
      ...(lost !== undefined || fleet.isCordoned === true ? [own] : []),
    ],
    remove: [
      ...nodes,
      ...pods.filter((pod) => !isUnmanagedPod(pod)),
      ...volumes,
      ...claimsBoundTo(volumes).filter(isTemporaryClaim),
    ],
    lostBoards: nodes.map(({ metadata }) => metadata.name),
    waiting: waiting.map(objectKey),
    ownBoards: new Map(waiting.map((claim) => [objectKey(claim), ownBoardOf(claim)])),
    copied: copied.map(objectKey),
    isSearching: search !== undefined,
    byHand: claimsBoundTo(byHand).map(objectKey),
    heirOf,
    labels: own.metadata.labels ?? {},
    folders: listSavedFolders(
      paths.filter(({ board }) => board === heirOf),
      schedule,
      fleet,
    ),
    paths: paths.filter(({ board }) => board !== heirOf),
    newerBackups: [...waiting.map(objectKey), ...paths.map(pathKey)].flatMap((key) => {
      const chosen = findLastGroupBackup(fleet.backups, backup.id, key);
      return (chosen && describeNewerBackup(listBackupsUpTo(fleet.backups, backup.id), chosen, [key])) ?? [];
    }),
    missingClaims: listClaimsSavedAfterState(fleet.backups, backup).filter(
      (key) => parsePathKey(key) === undefined && !claimKeys.has(key),
    ),
  };
}

function listPathsInBackups({ backup, backups }: NewFleet): FleetChanges["paths"] {
  const oldestFirst = listBackupsUpTo(backups, backup.id).toReversed();
  const newest = new Map(oldestFirst.flatMap(({ id, claims }) => claims.map(({ claim }) => [claim, id] as const)));
  return Array.from(newest).flatMap(([key, id]) => {
    const place = parsePathKey(key);
    return place === undefined ? [] : [{ ...place, backup: id }];
  });
}

/** Returns how claims wait for boards; undefined if no board of the backup can return. */
function chooseSearch(
  nodes: readonly Node[],
  { node, keptBoards, isSecondFleet }: NewFleet,
): FirstSearchReason | undefined {
  if (keptBoards.length > 0) return "WaitingForKeptBoards";
  return isSecondFleet || nodes.every(({ metadata }) => metadata.name === node) ? undefined : "WaitingForBoards";
}

/** Builds the request for the backup that a lost board's claim gets, unless a board has newer data. */
function buildRequest(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
  { backup, backups, node, replacesFleet }: NewFleet,
): RestoreRequest {
  const key = objectKey(claim);
  const chosen = findLastGroupBackup(backups, backup.id, key);
  const known = volumes.find(({ metadata }) => metadata.name === claim.spec.volumeName)?.status.position;
  const position = chosen === undefined ? known && formatPosition(known) : findSavedClaim(chosen, key)?.position;
  const unlessNewer = { position, ...(replacesFleet === true && chosen !== undefined && { replacedOn: node }) };
  return { schedule: backup.schedule, backup: (chosen ?? backup).id, unlessNewer };
}

/** Updates a schedule for the restored fleet, and adds the result of the run during which the state was saved. */
function adjustRestoredSchedule(schedule: BackupSchedule, fleet: NewFleet): BackupSchedule {
  const { backup, node, repository, isSecondFleet } = fleet;
  // Suspend the schedule of a second fleet, or of a state from before a theft. That state lacks the list of stolen
  // boards and the newer claims, so a run would expire the backups of those claims.
  const suspends = isSecondFleet || hasStateFromBeforeTheft(fleet.backups, backup);
  const spec = { ...schedule.spec, ...(suspends && { suspend: true }) };
  if (schedule.metadata.name !== backup.schedule) return { ...schedule, spec };
  const isOnDisk = repository.startsWith("/");
  const board = isOnDisk ? node : undefined;
  const allowSystemDisk = isOnDisk && fleet.allowSystemDisk ? true : undefined;
  const { generation: observedGeneration } = schedule.metadata;
  const time = formatTime(backup.timeMs);
  const paths = listSavedPaths(spec, listBackupsUpTo(fleet.backups, backup.id));
  const saved = backup.claims.map(({ claim, bytes }) => [claim, { time, bytes }] as const);
  const message = `the fleet was restored from the backup ${backup.id}`;
  return {
    ...schedule,
    spec: { ...spec, repository, board, allowSystemDisk },
    status: {
      observedGeneration,
      request: schedule.metadata.annotations?.[backupNowAnnotation],
      repository: formatRepositoryLocation({ repository, board }),
      lastBackup: backup.id,
      lastBackupTime: time,
      rekey: backup.rekey,
      ...toStatusLists(new Map<string, BackedUpSource>([...paths, ...saved])),
      conditions: [{ type: backedUpCondition, status: "True", reason: "Restored", message, lastTransitionTime: time }],
    },
  };
}
