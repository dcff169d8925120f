/** Decides which of an application's volumes a move takes along. Pure. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { MoveOrder } from "#api/kinds/volume-move.ts";
import { diskBytes } from "#api/rules/volumes/matching-volume.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { allowsNode } from "#api/rules/volumes/volume-board.ts";
import { canRunPodsOn, neededDiskBytes } from "../../contract/suited-boards.ts";
import { type FleetState, findNode, listApplicationGroups, listPodsOf, type Member } from "./fleet-state.ts";
import { listFuturePods } from "./future-pods.ts";

/** Lists the volume with the order first. The claims of another service stay if the new board does not suit them, as when their pods need a device. */
export function listMovingVolumes(
  fleet: FleetState,
  volume: PersistentVolume,
  { to, only }: Pick<MoveOrder, "to" | "only">,
): readonly Member[] {
  const [own = [], ...others] = listApplicationGroups(fleet, volume);
  const along = only === true ? [] : others.filter((group) => suitsGroup(fleet, to, group));
  return [...own, ...along.flat()];
}

function suitsGroup(fleet: FleetState, board: string, group: readonly Member[]): boolean {
  const node = findNode(fleet, board);
  if (node === undefined) return false;
  const future = group.flatMap(({ claim }) => (claim === undefined ? [] : listFuturePods(fleet, claim)));
  const takesVolume = ({ volume }: Member) => {
    const storageClass = storageClassNamed(volume.spec.storageClassName ?? "", fleet.classes);
    return diskBytes(node) >= neededDiskBytes(volume) && (storageClass === undefined || allowsNode(storageClass, node));
  };
  return (
    future.every(({ spec }) => (spec.nodeName ?? board) === board) &&
    canRunPodsOn([...listPodsOf(fleet, group), ...future], node) &&
    group.every(takesVolume)
  );
}
