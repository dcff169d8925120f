/** Groups a schedule's claims and paths. Those of one application are saved at the same moment. Pure. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import type { ClaimTies } from "#api/rules/applications/claim-ties.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type ClaimName, splitIntoClaimGroups } from "#capabilities/volumes/contract/claim-groups.ts";
import { type BoardPath, findManualVolumePaths, writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import { objectKey } from "#client/object-cache.ts";
import type { BackupScheduleSpec } from "../contract/backup-schedule.ts";
import { isPathSelected, isSelectedForBackup } from "../contract/claim-backup.ts";
import { findListedRoot, pathKey } from "../contract/path-key.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import { runsOnEachBoard } from "../contract/saved-paths.ts";

export interface ClaimSource {
  readonly type: "claim";
  readonly key: string;
  readonly board: string | undefined;
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume | undefined;
}

export interface PathSource extends BoardPath {
  readonly type: "path";
  readonly key: string;
  /** The entry of `spec.hostPaths` that contains the path, or else `/`. */
  readonly root: string;
  /** Whether each board has such a folder, which is then saved like a board's own claims. */
  readonly isOwn?: boolean;
  /** The claim of the volume that was created by hand at this path. */
  readonly claim?: ClaimName;
  /** Whether only BoardJobs write to the path, so that it is missing until their first run. */
  readonly isOnlyOfRuns?: boolean;
}

export type Source = ClaimSource | PathSource;

export interface FleetObjects {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumeNamed: (name: string) => PersistentVolume | undefined;
  readonly pods: readonly Pod[];
  readonly ties: ClaimTies;
}

/** Groups the claims and paths to save. A group may lie on several boards. Groups are sorted by board, so that they share restic's cache. */
export function planSaveGroups(spec: BackupScheduleSpec, objects: FleetObjects): Source[][] {
  const { pods, ties } = objects;
  const [claims, paths] = selectClaimsAndPaths(spec, objects);
  const groups = new Set<Source[]>([
    ...splitIntoClaimGroups(claims, namespacedClaimName, ties),
    ...paths.map((path) => [path]),
  ]);
  const groupOfKey = new Map<string, Source[]>();
  const index = (group: Source[]) => {
    for (const key of group.flatMap(sourceKeys)) groupOfKey.set(key, group);
  };
  for (const group of groups) index(group);
  // Merge each host path's group with the groups of the other data that its pods use.
  for (const pod of paths.length === 0 ? [] : pods) {
    const uses = listDataKeys(pod);
    const used = new Set([...uses].map((key) => groupOfKey.get(key)).filter((group) => group !== undefined));
    if (used.size < 2) continue;
    const merged = [...used].flat();
    for (const group of used) groups.delete(group);
    groups.add(merged);
    index(merged);
  }
  const groupSortKey = ([first]: readonly Source[]) => `${first?.board ?? ""} ${first?.key}`;
  return [...groups]
    .flatMap(splitOffOwnBoards)
    .flatMap(splitOffBoardless)
    .map((group) => group.toSorted((one, other) => (one.key < other.key ? -1 : 1)))
    .sort((one, other) => (groupSortKey(one) < groupSortKey(other) ? -1 : 1));
}

/** A board's own claims, with its paths, wait for no other board, even if their pods also use a claim that all share. */
function splitOffOwnBoards(group: readonly Source[]): Source[][] {
  const own = new Set(group.flatMap((source) => ownBoardOfSource(source) ?? []));
  const boardOf = (source: Source) =>
    source.type === "claim" ? ownBoardOf(source.claim) : own.has(source.board) ? source.board : undefined;
  return Array.from(Map.groupBy(group, boardOf).values());
}

export function ownBoardOfSource(source: Source): string | undefined {
  return source.type === "claim" ? ownBoardOf(source.claim) : source.isOwn ? source.board : undefined;
}

/** Claims without a board cannot be saved, and must not hold the others back. */
export function splitOffBoardless(group: readonly Source[]): Source[][] {
  return Array.from(Map.groupBy(group, ({ board }) => board === undefined).values());
}

function selectClaimsAndPaths(
  spec: BackupScheduleSpec,
  { claims, volumeNamed, pods }: FleetObjects,
): [ClaimSource[], PathSource[]] {
  const ofApi = pods.filter(({ metadata }) => metadata.uid !== undefined);
  const keysOfApi = new Set(ofApi.flatMap(writableHostPaths).map(pathKey));
  const toSource = (place: BoardPath): PathSource => {
    const root = findListedRoot(spec.hostPaths, place) ?? "/";
    return { type: "path", key: pathKey(place), ...place, root };
  };
  const paths = new Map<string, PathSource>();
  for (const pod of pods)
    for (const place of writableHostPaths(pod).filter((each) => isPathSelected(spec, each, namespaceOf(pod)))) {
      const source = toSource(place);
      // Otherwise every board would get the main password, and one that is away would fail the run.
      const isOwn = runsOnEachBoard(pod) && findListedRoot(spec.hostPaths, place) === undefined;
      const isOnlyOfRuns = !keysOfApi.has(source.key);
      if (paths.get(source.key)?.isOwn !== true) paths.set(source.key, { ...source, isOwn, isOnlyOfRuns });
    }
  const written = new Set(pods.flatMap(listWrittenClaimKeys));
  const own: ClaimSource[] = [];
  for (const claim of claims) {
    const volume = volumeOfClaim(claim, volumeNamed);
    const handMade = volume === undefined ? [] : findManualVolumePaths(volume, pods);
    const isSelected = isSelectedForBackup(spec, claim);
    for (const place of handMade)
      if (isPathSelected(spec, place, namespaceOf(claim)) && (isSelected || findListedRoot(spec.hostPaths, place)))
        paths.set(pathKey(place), { ...toSource(place), claim: namespacedClaimName({ claim }) });
    // No board can save a volume elsewhere. That matters only if the fleet writes to it.
    const isOnlyRead =
      volume !== undefined && volume.metadata.labels?.[boardLabel] === undefined && !written.has(objectKey(claim));
    if (handMade.length === 0 && isSelected && !isOnlyRead) own.push(...toClaimSources(claim, volumeNamed));
  }
  return [own, Array.from(paths.values())];
}

/** Lists the NFS exports to which pods write without a claim. No board can save them, so a person must exclude them. */
export function listUnsavedExports(spec: BackupScheduleSpec, pods: readonly Pod[]): string[] {
  const places = pods.flatMap((pod) =>
    listWrittenData(pod)
      .flatMap(({ nfs }) => (nfs === undefined ? [] : { board: nfs.server, path: nfs.path }))
      .filter((place) => isPathSelected(spec, place, namespaceOf(pod))),
  );
  return [...new Set(places.map(pathKey))];
}

function listWrittenClaimKeys(pod: Pod): string[] {
  return listWrittenData(pod).flatMap(({ persistentVolumeClaim: claim }) =>
    claim === undefined ? [] : `${namespaceOf(pod)}/${claim.claimName}`,
  );
}

function namespaceOf({ metadata }: Pod | PersistentVolumeClaim): string {
  return metadata.namespace ?? "";
}

/** Returns the claim as a backup source, or nothing if it has never had data. */
export function toClaimSources(claim: PersistentVolumeClaim, volumeNamed: FleetObjects["volumeNamed"]): ClaimSource[] {
  if (claim.spec.volumeName === undefined && readRestoreRequest(claim) === undefined) return [];
  const volume = volumeOfClaim(claim, volumeNamed);
  return [{ type: "claim", key: objectKey(claim), board: volume?.metadata.labels?.[boardLabel], claim, volume }];
}

export function namespacedClaimName({ claim: { metadata } }: Pick<ClaimSource, "claim">): ClaimName {
  return { namespace: metadata.namespace ?? "", name: metadata.name };
}

function listDataKeys(pod: Pod): ReadonlySet<string> {
  const claims = claimsOfPod(pod).map(({ name }) => `${pod.metadata.namespace}/${name}`);
  return new Set([...claims, ...writableHostPaths(pod).map(pathKey)]);
}

function sourceKeys(source: Source): string[] {
  const claim = source.type === "path" ? source.claim : undefined;
  return claim === undefined ? [source.key] : [source.key, objectKey({ metadata: claim })];
}
