/** The access of other capabilities to the volumes of their own board (`docs/design/trash.md`). */
import type { Position } from "#api/kinds/data-position.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { UsageError } from "#lib/errors.ts";
import { defineService } from "#lib/parts/part-service.ts";
import type { ClaimName } from "./claim-groups.ts";
import type { TrashReason } from "./volume-report.ts";

export const volumeAccessService = defineService<VolumeAccess>("access to volumes");

export interface VolumeAccess {
  readonly directories: DirectoryAccess;
  /** Whether a pod of the board uses the PersistentVolume or waits for it. Terminating pods count. */
  isUsed(volume: string): boolean;
  /** Like `isUsed`, but leaves out pods that have no running container and wait for their held claim. */
  isMounted(volume: string): Promise<boolean>;
  /**
   * Runs each pod's `before` hook, pauses all writers of the data together, and runs `lastPass`. Always resumes the
   * writers, and then runs the `after` hooks. Rejects if a `before` hook fails, if a writer has started meanwhile, or
   * after a pause of 60 s, without waiting for `lastPass`. The data that `lastPass` has read is valid only if this
   * call resolves.
   */
  runWhilePaused<T>(data: readonly DataToPause[], lastPass: () => Promise<T>): Promise<T>;
  /**
   * Stops the runs of BoardJobs that mount one of the paths, or a directory above or below it, and resolves when they have
   * ended. None starts until the result is disposed of.
   */
  holdPaths(paths: readonly string[], signal: AbortSignal): Promise<PathHold>;
}

export interface PathHold extends Disposable {
  /** Whether a BoardJob of this board mounts one of the paths. */
  readonly isAwaited: boolean;
}

/** A claim, or a function that selects other volumes of pods. */
export type DataToPause = ClaimName | ((pod: Pod, volume: Volume) => boolean);

/** Runs `lastPass` while the writers are paused. This is `VolumeAccess.runWhilePaused`, bound to specific data. */
export type WhilePaused = <T>(lastPass: () => Promise<T>) => Promise<T>;

/** A PersistentVolume, and its `spec.local.path`. */
export interface VolumePlace {
  readonly volume: string;
  readonly path: string;
}

/** A board has no space for the data of a volume. The message has cause and remedy. */
export class NoSpaceError extends UsageError {}

/** The space for data that arrives for one volume. */
export interface ArrivalSpace {
  /**
   * Makes space for `bytes` in the trash, but never at the cost of another namespace's only data. `confirmNeed` runs before
   * anything is removed, and may reject. Throws `NoSpaceError`.
   */
  make(bytes: number, confirmNeed?: () => Promise<unknown>): Promise<void>;
}

export interface DirectoryAccess {
  /** The volume's directory, which may not exist. Undefined for a volume that was created by hand. */
  directoryOf(place: VolumePlace): string | undefined;
  /** Prepares the directory for reading or replacing. Returns false if its disk is missing; rejects if it hangs. */
  open(directory: string): Promise<boolean>;
  /** For a directory that is no volume's, all data in the trash counts as another namespace's. */
  spaceFor(directory: string): Promise<ArrivalSpace>;
  /** Makes `moveToTrash` wait with this directory, until the result is disposed of. */
  keepInPlace(directory: string): Disposable;
  /** Moves a directory to the trash. Does nothing if it is gone. */
  moveToTrash(path: string, reason: TrashReason): Promise<void>;
  /** Lists the directories that have gone from `parent` to the trash, the newest first. */
  listTrash(parent: string): Promise<readonly { readonly id: string; readonly name: string }[]>;
  /** Moves the trash's entry `id`, or else the last one from `path`, to `path`. Returns false if there is none. */
  takeFromTrash(path: string, id?: string): Promise<boolean>;
  /** Removes partly received data of a volume; the source still has that data. The name must have `incomingPrefix`. */
  removeIncoming(path: string): Promise<void>;
  /**
   * Makes `source`, whose data has the position `parent`, the volume's directory. The former one is renamed to `aside`;
   * without `aside`, it must be empty.
   */
  replaceAside(directory: string, source: string, aside: string | undefined, parent?: Position): Promise<void>;
  /** The position of the directory's data, if it has one. Read it before the data. */
  positionOf(directory: string): Promise<Position | undefined>;
  /** Counts a step, after the directory's changes were saved elsewhere. Never rejects. */
  countStep(directory: string): Promise<void>;
}
