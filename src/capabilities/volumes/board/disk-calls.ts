import type { DiskSpace } from "#agent/ports/machine.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";

/** The port for operations on whole volume directories. */
export interface DiskCalls {
  /** Replaces the file atomically: after a power cut, it has its old text or the new one. */
  writeDurably(path: string, text: string): Promise<void>;
  /** Makes the directory's new and renamed entries survive a power cut. */
  syncDirectory(path: string): Promise<void>;
  /** Removes a tree of any depth, but nothing that is mounted in it. Does nothing if it is gone. */
  removeTree(path: string): Promise<void>;
  /** Rejects if `path` is on a file server that does not answer. Called first for paths outside the data directory. */
  requireAnswer(path: string): Promise<void>;
  space(path: string): Promise<DiskSpace>;
  /** Returns the directory's total size, which may take minutes. Rejects if the files cannot be counted. */
  bytesIn(directory: string): Promise<number>;
  /** The directory with the files of the copy at `place`; undefined if that copy is not complete. */
  filesOfCopy(place: string): Promise<string | undefined>;
}

/** Makes data that lies elsewhere the volume's directory. `mayTake` is false if the volume has had other data, or awaits some. */
export type TakeOverData = (
  volume: PersistentVolume,
  directory: string,
  mayTake: boolean,
  calls: DiskCalls,
  boardVolumes: readonly PersistentVolume[],
) => Promise<void>;
