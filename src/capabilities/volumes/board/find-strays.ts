/** Finds the volume and copy directories that the board's slice does not name. */

import { unlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { contentVersion } from "#lib/content-version.ts";
import { getCopyPlan, hasUnreadablePlan, oldDataName } from "../contract/copy-plan.ts";
import { copyPrefix, incomingPrefix, provisionedName, replacedPrefix } from "../contract/directory-names.ts";
import { beginWithAnnotation } from "../contract/volume-names.ts";
import type { LooseDirectory } from "../contract/volume-report.ts";
import type { DataPositions } from "./positions/data-positions.ts";
import { positionPrefix } from "./positions/position-files.ts";
import { readInode } from "./volume-directories.ts";
import { markerPrefix, readValidMarker } from "./volume-marker.ts";

export interface Stray extends Pick<LooseDirectory, "id" | "name" | "isCopy" | "origin" | "position"> {
  readonly disk: string;
  readonly path: string;
}

/** Lists directories without a volume, and deletes unused marker and position files. `volumes` must be confirmed by a voter. */
export async function findStrays(
  disk: string,
  node: string,
  volumes: readonly PersistentVolume[],
  positions: DataPositions,
): Promise<Stray[]> {
  const names = await listDirectory(disk);
  const named = new Set(volumes.flatMap((volume) => fileNamesOfVolume(volume, node, names)));
  const strays: Stray[] = [];
  for (const entry of names.filter((each) => !named.has(each))) {
    const path = join(disk, entry);
    const prefix = [markerPrefix, positionPrefix].find((each) => entry.startsWith(each));
    if (prefix !== undefined) {
      const name = entry.slice(prefix.length);
      // A standby writes the volume's position before its copy becomes the directory, and before the slice names that.
      const owners = ["", replacedPrefix, incomingPrefix, ...(prefix === positionPrefix ? [copyPrefix] : [])];
      const isInUse = named.has(name) || owners.some((each) => names.includes(each + name));
      if (!isInUse && provisionedName.test(name)) await unlink(path).catch(() => {});
      continue;
    }
    const isCopy = entry.startsWith(copyPrefix);
    const name = isCopy ? entry.slice(copyPrefix.length) : entry;
    if (!provisionedName.test(name)) continue;
    const id = await computeStrayId(node, path);
    const origin = (await readValidMarker(join(disk, name)))?.origin;
    const position = await positions.read(path);
    strays.push({ id, name, disk, path, origin, position, ...(isCopy && { isCopy }) });
  }
  return strays;
}

/** Hashes board, path and inode into an ID. So a command never affects a later directory of the same name. */
export async function computeStrayId(node: string, path: string): Promise<string> {
  return contentVersion([node, path, await readInode(path)]).slice(0, 8);
}

/** The file names that belong to this volume, in a directory of volumes that has the names `present`. Pure. */
function fileNamesOfVolume(volume: PersistentVolume, node: string, present: readonly string[]): readonly string[] {
  const { metadata, spec } = volume;
  const name = basename((spec.local ?? spec.hostPath)?.path ?? metadata.name);
  const plan = getCopyPlan(volume);
  const former = plan?.former.filter(({ board }) => board === node) ?? [];
  const isHere = (metadata.labels?.[boardLabel] ?? node) === node || plan?.source === node;
  // A standby that has promoted its copy has the volume's directory before the fleet has adopted that.
  // A held volume's plan may be from a restored state, and the fleet must then learn of the directory.
  const isPromoted = plan?.standby?.board === node && plan.stage !== "held" && !present.includes(copyPrefix + name);
  return [
    // Leaves out a copy that the volume is about to adopt, so that the copy is still found as a stray.
    ...(isHere && metadata.annotations?.[beginWithAnnotation] !== undefined ? [] : [copyPrefix + name]),
    ...(isHere || isPromoted || hasUnreadablePlan(volume) || former.length > 0 ? [name] : []),
    ...former.map((entry) => oldDataName(name, entry)),
  ];
}
