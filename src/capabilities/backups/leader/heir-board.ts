/** What the board of a restored fleet's voter inherits from the lost board that it replaces. Pure. */
import { isSystemLabel } from "#api/board-labels.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { formatTime } from "#api/meta/time.ts";
import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";
import { volumeDisksAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { isWithin } from "#lib/is-within.ts";
import { type Backup, findLastGroupBackup, findSavedClaim, type SavedClaim } from "../contract/backup-catalogue.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { findListedRoot, parsePathKey, pathKey } from "../contract/path-key.ts";

interface Heir {
  readonly node: string;
  readonly nodeUid?: string;
  readonly isCordoned?: boolean;
  readonly keptBoards: readonly string[];
  readonly backup: Backup;
  readonly backups: readonly Backup[];
}

export interface SavedFolder extends BoardPath {
  /** The entry of the schedule's `hostPaths` that has the folder. */
  readonly root: string;
  readonly backup: string;
  readonly timeMs: number;
  readonly saved: SavedClaim;
}

/** Finds the lost board of the same name, or else the fleet's only one. A cordoned board is not meant for its pods. */
export function findReplacedBoard(nodes: readonly Node[], { node, isCordoned, keptBoards }: Heir): Node | undefined {
  const takesOnlyBoard = nodes.length === 1 && keptBoards.length === 0 && isCordoned !== true;
  return nodes.find(({ metadata }) => takesOnlyBoard || metadata.name === node);
}

/** Builds the Node with what people had given the lost one. The board reports the rest. */
export function buildOwnNode(lost: Node | undefined, { node, nodeUid, isCordoned, backup }: Heir): Node {
  const labels = Object.entries(lost?.metadata.labels ?? {}).filter(([key]) => !isSystemLabel(key));
  const disks = lost?.metadata.annotations?.[volumeDisksAnnotation];
  const metadata = {
    name: node,
    uid: nodeUid,
    creationTimestamp: formatTime(backup.timeMs),
    labels: Object.fromEntries(labels),
    ...(disks !== undefined && { annotations: { [volumeDisksAnnotation]: disks } }),
  };
  const spec = isCordoned === true ? { unschedulable: true } : {};
  return nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata, spec });
}

/** Gives each folder the backup that the claims of its pods get. Leaves out a folder that comes with an outer one. */
export function listSavedFolders(
  paths: readonly BoardPath[],
  schedule: BackupSchedule | undefined,
  { backup, backups }: Heir,
): SavedFolder[] {
  const folders = paths.flatMap(({ board, path }) => {
    const key = pathKey({ board, path });
    const chosen = findLastGroupBackup(backups, backup.id, key);
    const saved = chosen && findSavedClaim(chosen, key);
    const root = findListedRoot(schedule?.spec.hostPaths, { board, path }) ?? "/";
    return chosen && saved ? [{ board, path, root, saved, backup: chosen.id, timeMs: chosen.timeMs }] : [];
  });
  const covers = (outer: SavedFolder, inner: SavedFolder) =>
    outer !== inner && isWithin(inner.path, outer.path) && outer.timeMs >= inner.timeMs;
  // A newer inner folder is restored after the outer one.
  return folders
    .filter((inner) => !folders.some((outer) => covers(outer, inner)))
    .sort((one, other) => one.path.length - other.path.length);
}

/** Lets an entry such as `shed:/srv` go on naming the folder, on the board that has it now. */
export function withPathsOnHeir(schedule: BackupSchedule, lost: string | undefined, node: string): BackupSchedule {
  const move = (entry: string) => {
    const place = parsePathKey(entry);
    return place !== undefined && place.board === lost ? pathKey({ ...place, board: node }) : entry;
  };
  const { hostPaths, exclude } = schedule.spec;
  const lists = {
    ...(hostPaths && { hostPaths: hostPaths.map(move) }),
    ...(exclude && { exclude: exclude.map(move) }),
  };
  return { ...schedule, spec: { ...schedule.spec, ...lists } };
}
