/** Lists each board's directories that are not the volume of a claim, and judges whether their data exists elsewhere. Pure. */
import type { Position } from "#api/kinds/data-position.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { matchesNodeSelector } from "#api/rules/scheduling/node-selector.ts";
import { boardsWithData } from "#api/rules/volumes/reclaiming.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { DirectoryOverview } from "#protocol/telemetry/overview.ts";
import { readCopyReports } from "../../contract/copy-report.ts";
import { copyPrefix } from "../../contract/directory-names.ts";
import { describeDirectory } from "../../contract/directory-subject.ts";
import { comparePositions } from "../../contract/position.ts";
import { findStrayDirectories } from "../../contract/stray-directories.ts";
import { buildVolumeOrigin } from "../../contract/volume-origin.ts";
import { isRedundantData, type LooseDirectory, volumeReportOf } from "../../contract/volume-report.ts";

interface Fleet {
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
}

type Entry = Omit<DirectoryOverview, "node">;

export function listBoardDirectories(fleet: Fleet): DirectoryOverview[] {
  const byBoard = Map.groupBy(fleet.volumes, ({ metadata }) => metadata.labels?.[boardLabel]);
  return fleet.nodes.flatMap((node) => {
    const { name } = node.metadata;
    const entries = [
      ...(byBoard.get(name) ?? []).filter(({ status }) => status.phase !== "Bound").map(toVolumeEntry),
      ...(byBoard.get(undefined) ?? []).filter((volume) => isMadeByHandOn(volume, node)).map(toVolumeEntry),
      ...listLooseDirectories(node, fleet),
      ...listCopies(node, fleet),
    ];
    return entries.map((entry) => ({ node: name, ...entry }));
  });
}

function toVolumeEntry(volume: PersistentVolume): Entry {
  const { name } = volume.metadata;
  const kind = volume.status.phase === "Bound" ? "volume" : "retained";
  const subject = describeDirectory(kind, { id: name, name, origin: buildVolumeOrigin(volume) });
  return { key: name, subject: volume.spec.claimRef === undefined ? subject : `${subject} (${name})` };
}

/** Whether a volume made by hand has served a claim, and may have data on the board. */
function isMadeByHandOn(volume: PersistentVolume, node: Node): boolean {
  const { local, hostPath, nodeAffinity, claimRef } = volume.spec;
  if ((local ?? hostPath) === undefined || claimRef === undefined) return false;
  const required = nodeAffinity?.required;
  if (required !== undefined) return matchesNodeSelector(required, node);
  return boardsWithData(volume)?.includes(node.metadata.name) ?? true;
}

function listLooseDirectories(node: Node, fleet: Fleet): readonly Entry[] {
  const report = volumeReportOf(node);
  if (report === undefined) return [{ key: "", subject: "Trash and stray directories, whose report cannot be read" }];
  const isElsewhere = ({ name, position }: LooseDirectory) => isInVolumeElsewhere(name, position, node, fleet);
  return [
    ...findStrayDirectories(report, fleet.volumes).map((stray) => ({
      key: stray.isCopy ? copyPrefix + stray.name : stray.name,
      subject: describeDirectory(stray.isCopy ? "copy" : "stray", stray),
      isElsewhere: isElsewhere(stray),
    })),
    ...report.trash.map((entry) => ({
      key: entry.id,
      subject: describeDirectory("trash", entry),
      // A later position does not hold the data that a restore has replaced on purpose.
      isElsewhere: isRedundantData(entry) && isElsewhere(entry),
    })),
    ...(report.unlisted > 0 ? [{ key: "", subject: `${report.unlisted} more trashed or stray directories` }] : []),
  ];
}

function listCopies(node: Node, fleet: Fleet): readonly Entry[] {
  return Array.from(readCopyReports(node)).flatMap(([name, { copy }]) => {
    const volume = fleet.volumes.find(({ metadata }) => metadata.name === name);
    // A copy without a volume is among the stray directories.
    if (copy === undefined || volume === undefined) return [];
    const subject = describeDirectory("copy", { id: name, name, origin: buildVolumeOrigin(volume) });
    return { key: copyPrefix + name, subject, isElsewhere: isInVolumeElsewhere(name, copy.position, node, fleet) };
  });
}

/** Whether the volume of that name is on another board that is online, and has all the data at `position`. */
function isInVolumeElsewhere(
  name: string,
  position: Position | undefined,
  here: Node,
  { nodes, volumes }: Fleet,
): boolean {
  const volume = volumes.find(({ metadata }) => metadata.name === name);
  const owner = nodes.find(({ metadata }) => metadata.name === volume?.metadata.labels?.[boardLabel]);
  if (volume === undefined || owner === undefined || owner === here || !isNodeReady(owner)) return false;
  const report = volumeReportOf(owner);
  if (report === undefined || report.missing.some((entry) => entry.volume === name)) return false;
  if (report.positions?.some((entry) => entry.volume === name && entry.behind !== undefined)) return false;
  const order = comparePositions(volume.status.position, position);
  return order === "same" || order === "newer";
}
