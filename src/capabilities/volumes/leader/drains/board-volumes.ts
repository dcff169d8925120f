/** Chooses the volumes that leave a drained board, and the boards that take them. Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { staysWithoutClaim } from "#api/rules/volumes/reclaiming.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { canRunPodsOn, isMetered, rankSuitableBoards, sortByPenalties } from "../../contract/suited-boards.ts";
import {
  boardOf,
  type FleetState,
  findClaim,
  findVolume,
  listApplicationGroups,
  listPodsOf,
  type Member,
  withClaim,
} from "../orders/fleet-state.ts";
import { type FuturePod, listFuturePods } from "../orders/future-pods.ts";

export function listVolumesOn(fleet: FleetState, board: string): readonly Member[] {
  return fleet.volumes
    .filter((volume) => boardOf(volume) === board)
    .filter(({ metadata, status }) => metadata.deletionTimestamp === undefined || status.phase === "Bound")
    .map((volume) => withClaim(fleet, volume));
}

/** False for a board's own claim, and for data that is on its way to the trash. A retained volume of a claim that is ending moves after that. */
export function isTakenAlong({ volume, claim }: Member): boolean {
  if (claim === undefined) return staysWithoutClaim(volume);
  if (ownBoardOf(claim) !== undefined) return false;
  // The claim of an ephemeral volume ends with its pod.
  return claim.metadata.deletionTimestamp === undefined && controllerOf(claim)?.kind !== "Pod";
}

export type Destination = { readonly to: string; readonly only?: true } | { readonly whyNot: string };

/**
 * Chooses a board for as much of the volume's application as can go to one. The members of a StatefulSet move one by one:
 * a disruption budget would let the second one stop only when the first runs again.
 */
export function chooseMove(fleet: FleetState, source: Node, volume: PersistentVolume): Destination {
  const [own = [], ...others] = listApplicationGroups(fleet, volume);
  let group = own;
  let destination = chooseDestination(fleet, source, own);
  if (!("to" in destination)) return destination;
  const sets = listPodsOf(fleet, [...own, ...others.flat()])
    .flatMap((pod) => controllerOf(pod) ?? [])
    .filter(({ kind }) => kind === "StatefulSet");
  if (new Set(sets.map(({ uid }) => uid)).size < sets.length) return { ...destination, only: true };
  for (const other of others) {
    const common = chooseDestination(fleet, source, [...group, ...other]);
    if (!("to" in common)) continue;
    group = [...group, ...other];
    destination = common;
  }
  return destination;
}

/**
 * Chooses one board for the volumes. It prefers the board that has other claims of the same
 * pods, and then one with copies, which needs only the last changes.
 */
export function chooseDestination(fleet: FleetState, source: Node, group: readonly Member[]): Destination {
  if (!isNodeReady(source)) return { whyNot: `${source.metadata.name} is not connected. Start it, and drain it again` };
  const { volumes, classes } = fleet;
  const nodes = fleet.nodes.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const pods = listPodsOf(fleet, group);
  const [first = [], ...others] = group.map(({ volume }) => {
    const storageClass = storageClassNamed(volume.spec.storageClassName ?? "", classes);
    return rankSuitableBoards({ volume, storageClass, pods, nodes, volumes });
  });
  const suited = first.filter((node) => !isMetered(node) && others.every((boards) => boards.includes(node)));
  const future = group.flatMap(({ claim }) => (claim === undefined ? [] : listFuturePods(fleet, claim)));
  const isTied = future.some(({ spec }) => spec.nodeName === source.metadata.name);
  const boardsOfClaims = future.flatMap((pod) => listBoardsOfClaims(fleet, pod));
  const [best] = sortByPenalties(
    suited.filter((node) => !isTied && canRunPodsOn([...pods, ...future], node)),
    ({ metadata: { name } }) => [
      !boardsOfClaims.includes(name),
      -group.filter(({ volume }) => getCopyPlan(volume)?.keepers.includes(name)).length,
    ],
  );
  if (best !== undefined) return { to: best.metadata.name };
  const whyNot =
    suited.length > 0
      ? "its pods can run on no other board. Change their nodeSelector or affinity, and drain again"
      : "no other board is Ready, uncordoned and not metered, and has a disk of that size. Add one, and drain again";
  return { whyNot };
}

function listBoardsOfClaims(fleet: FleetState, { namespace, claims }: FuturePod): readonly string[] {
  return claims.flatMap((name) => {
    const volume = findVolume(fleet, findClaim(fleet, namespace, name)?.spec.volumeName ?? "");
    return (volume && boardOf(volume)) ?? [];
  });
}
