/** Names the data that a drain leaves on its board. Copies of other boards' data do not count. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { DataLeft, DrainOrder } from "#api/kinds/node-drain.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { toOneLine } from "#lib/one-line.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { findManualVolumePaths, writableHostPaths } from "../../contract/host-paths.ts";
import { findStrayDirectories } from "../../contract/stray-directories.ts";
import { directoryTitle, isRedundantData, volumeReportOf } from "../../contract/volume-report.ts";
import { boardOf, type FleetState, listGroup, type Member, nameOf } from "../orders/fleet-state.ts";
import { chooseDestination, isTakenAlong, listVolumesOn } from "./board-volumes.ts";

/** Lists hostPaths and volumes that were created by hand. Call it before the evictions too: only pods show them. */
export function listPathsLeft(fleet: FleetState, board: string): readonly DataLeft[] {
  const pods = fleet.pods.filter(({ spec }) => spec.nodeName === board);
  const ofPods = pods.flatMap((pod) => {
    const { namespace, name } = pod.metadata;
    return writableHostPaths(pod).map(
      ({ path }) => `pod ${namespace}/${name} writes to the hostPath ${toOneLine(path)}, which stays on ${board}`,
    );
  });
  const isHere = (volume: PersistentVolume) => {
    // A whole disk is no path to back up, but it stays on its board just the same.
    const asDirectory = {
      ...volume,
      spec: { ...volume.spec, volumeMode: "Filesystem" as const, local: { path: "/disk" } },
    };
    const named = volume.spec.local === undefined ? volume : asDirectory;
    return findManualVolumePaths(named, pods).some((path) => path.board === board);
  };
  const ofVolumes = fleet.volumes
    .filter(isHere)
    .map(
      ({ metadata }) =>
        `the volume ${metadata.name} was created by hand, and stays on ${board}: copy its data yourself`,
    );
  return [...ofPods, ...ofVolumes].map((message) => ({ type: "Path", message }));
}

export function listDataLeft(fleet: FleetState, node: Node, order: DrainOrder): readonly DataLeft[] {
  const board = node.metadata.name;
  const members = listVolumesOn(fleet, board);
  const isOwn = ({ claim }: Member) => claim !== undefined && ownBoardOf(claim) !== undefined;
  // Like a path, such a claim never leaves its board, so it is no obstacle to the board's removal.
  const own = members.filter(isOwn).map(
    (member): DataLeft => ({
      type: "Path",
      message: `the claim ${member.claim?.metadata.namespace}/${nameOf(member)} belongs to ${board}, and stays there`,
    }),
  );
  const volumes = members
    .filter((member) => !isOwn(member))
    .filter((member) => isTakenAlong(member) || member.volume.spec.persistentVolumeReclaimPolicy === "Retain")
    .map((member) => describeVolumeLeft(fleet, node, order, member));
  const directories = describeDirectories(fleet, node).map((message): DataLeft => ({ type: "Directory", message }));
  return [...volumes, ...own, ...listPathsLeft(fleet, board), ...directories];
}

/** Lists the volumes whose former data the board must still put aside. That data then gets a volume of its own. */
export function listPendingAsides({ volumes }: FleetState, board: string): readonly PersistentVolume[] {
  return volumes.filter(
    (volume) =>
      boardOf(volume) !== board &&
      getCopyPlan(volume)?.former.some((one) => one.board === board && one.fate === "aside"),
  );
}

export function describeVolumeLeft(fleet: FleetState, node: Node, order: DrainOrder, member: Member): DataLeft {
  return { type: "Volume", volume: member.volume.metadata.name, message: describeVolume(fleet, node, order, member) };
}

function describeVolume(fleet: FleetState, node: Node, { scope }: DrainOrder, { volume, claim }: Member): string {
  const board = node.metadata.name;
  const { namespace, name } = volume.spec.claimRef ?? {};
  const former = name === undefined ? "" : ` of ${namespace}/${name}`;
  const subject =
    claim === undefined
      ? `the retained volume ${volume.metadata.name}${former} stays on ${board}`
      : `the claim ${namespace}/${name} stays on ${board}, and its pods wait`;
  if (scope === "Pods") return `${subject}: this drain moves no volumes`;
  const destination = chooseDestination(fleet, node, listGroup(fleet, volume));
  return `${subject}: ${"whyNot" in destination ? destination.whyNot : "it has not moved. Drain the board again"}`;
}

function describeDirectories(fleet: FleetState, node: Node): readonly string[] {
  const board = node.metadata.name;
  const report = volumeReportOf(node);
  if (report === undefined) return [`the report of ${board} cannot be read, so its trash and stray data are unknown`];
  const strays = findStrayDirectories(report, fleet.volumes).map(directoryTitle);
  const trash = report.trash.filter((entry) => !isRedundantData(entry)).map(directoryTitle);
  const asides = listPendingAsides(fleet, board).map(({ metadata }) => metadata.name);
  const join = (titles: readonly string[]) => toOneLine([...new Set(titles)].join(", "));
  return [
    strays.length > 0 && `the stray data of ${join(strays)} stays on ${board}: see \`bramble volume strays\``,
    trash.length > 0 && `the trash with ${join(trash)} stays on ${board}: see \`bramble volume trash list\``,
    report.unlisted > 0 && `${board} has ${report.unlisted} more directories than its report can list`,
    asides.length > 0 && `${board} may have former data of ${join(asides)}, which it has not put aside yet`,
  ].filter((message) => message !== false);
}
