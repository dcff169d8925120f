/** What other capabilities may do with the volumes of the board on which they run (`docs/design/trash.md`). */
import type { Pod } from "../../../api/kinds/pod.ts";
import type { Volume } from "../../../api/kinds/volume.ts";
import { defineService } from "../../../lib/parts/part-service.ts";
import type { ClaimName } from "./claim-groups.ts";

export const volumeAccessService = defineService<VolumeAccess>("access to volumes");

export interface VolumeAccess {
  readonly directories: DirectoryAccess;
  /** Whether a pod of the board uses the PersistentVolume or waits for it, also one that is still ending. */
  isUsed(volume: string): boolean;
  /**
   * Runs `lastPass` while no container writes to any of the data: after each pod's hooks, with all writers in one pause.
   * They go on afterwards, whatever happens. Rejects if a hook fails, if a writer has started meanwhile, or after a pause of
   * 60 s, without waiting for `lastPass`: what that has read counts only if this resolves.
   */
  holdStill<T>(data: readonly HeldData[], lastPass: () => Promise<T>): Promise<T>;
}

/** A claim, or a function that selects other volumes of pods. */
export type HeldData = ClaimName | ((pod: Pod, volume: Volume) => boolean);

/** `VolumeAccess.holdStill` for data that is already chosen. */
export type HoldStill = <T>(lastPass: () => Promise<T>) => Promise<T>;

/** A PersistentVolume, and its `spec.local.path`. */
export interface VolumePlace {
  readonly volume: string;
  readonly path: string;
}

export interface DirectoryAccess {
  /** The volume's directory, which may not exist. Undefined for a volume that was created by hand. */
  directoryOf(place: VolumePlace): string | undefined;
  /** Call it before the directory is read or replaced. False if its disk is missing; rejects if that does not answer. */
  open(directory: string): Promise<boolean>;
  /** Empties the trash as far as `bytes` need it on the disk of `path`. Returns why they do not fit, if they do not. */
  makeSpace(path: string, bytes: number): Promise<string | undefined>;
  /** Removes data that was still arriving for a volume, and whose source still has it. Its name has `incomingPrefix`. */
  removeIncoming(path: string): Promise<void>;
  /** Makes `source` the volume's directory. The former one gets the name `aside`; without that, it must be empty. */
  replaceAside(directory: string, source: string, aside: string | undefined): Promise<void>;
}
