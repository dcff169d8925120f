/** The parts of the board's report by which commands warn of a full trash, and explain an entry that is gone. */

import { dirname } from "node:path";
import type { DiskSpace } from "#agent/ports/machine.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { storageBytes } from "#api/rules/volumes/matching-volume.ts";
import type { TrashSpace } from "../../contract/trash-space.ts";
import { isRedundantData, type LooseDirectory, type VolumeReport } from "../../contract/volume-report.ts";
import { findProvisionedDirectory } from "../own-directory.ts";
import type { VolumeDirectories } from "../volume-directories.ts";
import { chooseReportedSpace, isTrashedFile, type TrashEntry } from "./plan.ts";

export type TrashNewsReport = Pick<VolumeReport, "room" | "removedEarly">;

const removalsMax = 20;

export class TrashNews {
  readonly #directories: VolumeDirectories;
  #spaces: NonNullable<VolumeReport["room"]>;
  #removedEarly: LooseDirectory[];

  /** `before` is the report of the previous process. The Node keeps it, because a full disk could not. */
  constructor(directories: VolumeDirectories, before: TrashNewsReport | undefined) {
    this.#directories = directories;
    this.#spaces = before?.room ?? [];
    this.#removedEarly = before?.removedEarly ?? [];
    directories.changes.subscribe((change) => {
      if (change.type === "removed" && change.cause === "space") this.#noteRemoval(change.entry);
    });
  }

  async read(volumes: readonly PersistentVolume[]): Promise<TrashNewsReport> {
    const { freeSpace, volumesDirectory } = this.#directories;
    const spaces: NonNullable<VolumeReport["room"]> = [];
    for (const { path, disk, space } of await measureDisks(this.#directories)) {
      const claimedBytes = volumes
        .filter((volume) => dirname(findProvisionedDirectory(volume, volumesDirectory) ?? "") === path)
        .reduce((sum, { spec }) => sum + storageBytes(spec.capacity), 0);
      const before = this.#spaces.find((each) => each.disk === disk)?.bytes;
      const bytes = chooseReportedSpace(freeSpace, space, claimedBytes, before);
      if (bytes !== undefined) spaces.push({ disk, bytes });
    }
    this.#spaces = spaces;
    return { room: spaces, removedEarly: this.#removedEarly };
  }

  #noteRemoval({ id, note }: TrashEntry): void {
    if (note.keepMs === 0 || isRedundantData(note) || isTrashedFile(note)) return;
    const origin = note.origin && { namespace: note.origin.namespace, claim: note.origin.claim };
    this.#removedEarly = [{ id, name: note.name, origin }, ...this.#removedEarly].slice(0, removalsMax);
  }
}

/** Answers a command that asks just before it puts data into the trash. The stored report may be a minute old. */
export async function readTrashSpace(directories: VolumeDirectories): Promise<TrashSpace> {
  const measured = await measureDisks(directories);
  return { disks: measured.map(({ disk, space }) => ({ disk, bytes: directories.freeSpace.spareBytes(space) })) };
}

/** A disk that cannot be measured is left out. */
async function measureDisks({ calls, disks, volumesDirectory }: VolumeDirectories) {
  const measured: { path: string; disk: string | undefined; space: DiskSpace }[] = [];
  for (const path of await disks.all()) {
    const space = await calls
      .requireAnswer(path)
      .then(() => calls.space(path))
      .catch(() => undefined);
    if (space !== undefined) measured.push({ path, disk: path === volumesDirectory ? undefined : path, space });
  }
  return measured;
}
