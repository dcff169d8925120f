/** Chooses the boards that can take a copy of a volume, or the volume itself. */

import { mapBoardsToSites } from "#api/board-sites.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { toleratesTaints } from "#api/rules/scheduling/taints.ts";
import { diskBytes, storageBytes } from "#api/rules/volumes/matching-volume.ts";
import { allowsNode } from "#api/rules/volumes/volume-board.ts";
import { boardLabel } from "#api/volume-names.ts";
import { meteredAnnotation } from "#capabilities/images/contract/image-settings.ts";
import { getCopyPlan } from "./copy-plan.ts";

export interface Destination {
  readonly volume: PersistentVolume;
  readonly storageClass: StorageClass | undefined;
  /** The pods that use the volume. */
  readonly pods: readonly Pod[];
  readonly nodes: readonly Node[];
  /** All volumes of the fleet. */
  readonly volumes: readonly PersistentVolume[];
}

/** The Nodes that can take the data now, the best one first. */
export function rankSuitableBoards({ volume, storageClass, pods, nodes, volumes }: Destination): readonly Node[] {
  const source = nodes.find(({ metadata }) => metadata.name === volume.metadata.labels?.[boardLabel]);
  const promised = allocatedBytes(volumes.filter(({ metadata }) => metadata.name !== volume.metadata.name));
  const neededBytes = neededDiskBytes(volume);
  const leftBytes = (node: Node) => diskBytes(node) - (promised.get(node.metadata.name) ?? 0);
  const isSuited = (node: Node) =>
    node !== source &&
    isNodeReady(node) &&
    node.spec.unschedulable !== true &&
    !isConditionTrue(node.status.conditions, "DiskPressure") &&
    diskBytes(node) >= neededBytes &&
    (storageClass === undefined || allowsNode(storageClass, node));
  const sites = mapBoardsToSites(nodes);
  return sortByPenalties(nodes.filter(isSuited), (node) => [
    isMetered(node),
    !canRunPodsOn(pods, node),
    leftBytes(node) < neededBytes,
    sites.get(node.metadata.name) !== sites.get(source?.metadata.name ?? ""),
    node.status.nodeInfo.kubeletVersion !== source?.status.nodeInfo.kubeletVersion,
    isConditionTrue(node.status.conditions, "Degraded"),
    -leftBytes(node),
  ]);
}

/** The space that the volume needs on a board's data disk. Zero for a volume on another disk, whose size is unknown. */
export function neededDiskBytes(volume: PersistentVolume): number {
  return isOnDataDisk(volume) ? storageBytes(volume.spec.capacity) : 0;
}

export function isMetered({ metadata }: Node): boolean {
  return metadata.annotations?.[meteredAnnotation] === "true";
}

/** Whether the pods' selectors and tolerations allow the board. Temporary taints, such as a cordon, are ignored. */
export function canRunPodsOn(pods: readonly Pick<Pod, "spec">[], node: Node): boolean {
  const taints = node.spec.taints?.filter(({ key }) => !key.startsWith("node.kubernetes.io/"));
  return pods.every(
    ({ spec }) =>
      matchesNodeSelectorAndAffinity(spec, node) &&
      toleratesTaints(spec.tolerations ?? [], taints, ["NoSchedule", "NoExecute"]),
  );
}

/** Sorts by the first penalty in which two items differ, the smaller one first. Equal items keep their order. */
export function sortByPenalties<T>(
  items: readonly T[],
  flawsOf: (item: T) => readonly (boolean | number)[],
): readonly T[] {
  return items
    .map((item) => ({ item, flaws: flawsOf(item).map(Number) }))
    .sort((one, other) => one.flaws.reduce((order, flaw, at) => order || flaw - (other.flaws[at] ?? 0), 0))
    .map(({ item }) => item);
}

function isOnDataDisk({ spec }: PersistentVolume): boolean {
  return spec.local?.path.includes("/") !== true;
}

/** The total capacity of the volumes and copies on each board. */
function allocatedBytes(volumes: readonly PersistentVolume[]): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const volume of volumes.filter(isOnDataDisk)) {
    for (const board of [volume.metadata.labels?.[boardLabel] ?? "", ...(getCopyPlan(volume)?.keepers ?? [])])
      sums.set(board, (sums.get(board) ?? 0) + storageBytes(volume.spec.capacity));
  }
  return sums;
}
