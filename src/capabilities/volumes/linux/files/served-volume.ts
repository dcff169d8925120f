/** The board's own checks before it serves a claim's files. It gives no more than a pod of the claim would get. */
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { RequestOf } from "#agent/streams/stream-servers.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { Clock } from "#lib/clock.ts";
import { UsageError } from "#lib/errors.ts";
import { findProvisionedDirectory } from "../../board/own-directory.ts";
import { judgeBeforeUse } from "../../board/positions/start-gate.ts";
import type { VolumeDirectories } from "../../board/volume-directories.ts";
import { behindReasons } from "../../contract/data-instances.ts";
import { explainBusyVolume } from "../../contract/files/busy-volume.ts";

export interface FilesBoard {
  readonly node: string;
  readonly clock: Clock;
  readonly directories: VolumeDirectories;
  readonly slice: () => Pick<SliceView, "persistentVolume" | "claim">;
  /** Whether a voter has confirmed the slice. */
  readonly isInStep: () => boolean;
  /** The standby that has taken the volume over, while the volume still names its former board. */
  readonly findSiteSource: (volume: PersistentVolume) => string | undefined;
  readonly onError: (error: unknown) => void;
}

export interface ServedVolume {
  readonly volume: PersistentVolume;
  readonly directory: string;
}

/** Takes the directory from the slice, never from the request. Throws `UsageError`. */
export async function findServedVolume(
  { node, directories, slice, findSiteSource }: FilesBoard,
  target: RequestOf<"volumeFiles">,
): Promise<ServedVolume> {
  const volume = slice().persistentVolume(target.volume);
  const owner = volume && (findSiteSource(volume) ?? volume.metadata.labels?.[boardLabel]);
  if (volume === undefined || owner !== node || volume.metadata.deletionTimestamp !== undefined)
    throw new UsageError(`${node} does not have the claim's volume at the moment: try again`);
  const { name } = volume.spec.claimRef ?? {};
  const directory = findProvisionedDirectory(volume, directories.volumesDirectory);
  if (directory === undefined)
    throw new UsageError(`the volume of ${name} was made by hand: mount it in a pod, and use \`bramble cp\``);
  await directories.open(directory);
  switch (await directories.readState(volume, directory)) {
    case "present":
      return { volume, directory };
    case "new":
      throw new UsageError(`${name} has no files yet: its directory is made when its first pod starts`);
    case "ordered":
      throw new UsageError(`${name} is being restored: try again when that is over (${seeClaim(volume)})`);
    case "missing":
      throw new UsageError(`the data of ${name} is missing on ${node}: ${seeClaim(volume)}`);
  }
}

/** Throws `UsageError` if a change would be lost, or would make older data look new. */
export async function requireChangeable(board: FilesBoard, { volume, directory }: ServedVolume): Promise<void> {
  const { namespace = "", name = "" } = volume.spec.claimRef ?? {};
  if (!board.isInStep()) throw new UsageError(`${board.node} is still catching up with the fleet: try again`);
  const busy = explainBusyVolume(volume, board.slice().claim(namespace, name));
  if (busy !== undefined) throw new UsageError(busy);
  const behind = await judgeBeforeUse({ ...board, positions: board.directories.positions }, directory, volume);
  if (behind !== undefined)
    throw new UsageError(
      `${name} may lack its newest data (${behindReasons[behind]}), so its files can only be read: ${seeClaim(volume)}`,
    );
}

function seeClaim({ spec: { claimRef } }: PersistentVolume): string {
  return `see \`bramble describe pvc ${claimRef?.name} -n ${claimRef?.namespace}\``;
}
