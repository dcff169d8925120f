/** The actions behind `bramble volume`. */
import type { AdministratorFiles } from "../../../cli/cli-actions.ts";

/** The copy of a PersistentVolume's data from one board to another, or between a board and a file of this machine. */
export interface VolumeCopyRequest {
  readonly volume: string;
  readonly from?: string;
  readonly to?: string;
  /** Takes the place of the board that is missing. */
  readonly file?: string;
  /** Skips what cannot be read. */
  readonly partial?: boolean;
  /** Reads while pods use the volume. */
  readonly live?: boolean;
  /** Instead of copying: a board from which the volume has moved, whose old copy is removed. */
  readonly remove?: string;
}

export interface VolumeActions {
  /** Throws `UsageError` for a file that cannot be written, or is no intact archive. Changes nothing. */
  checkVolumeFile(path: string, purpose: "save" | "restore"): Promise<void>;
  /**
   * Resolves when the copy was checked and is in place, with what could not be read. `progress` is called with the bytes
   * copied and an estimate of their total.
   */
  copyVolume(
    files: AdministratorFiles,
    request: VolumeCopyRequest,
    progress: (bytes: number, of: number) => void,
    signal: AbortSignal,
  ): Promise<readonly string[]>;
}
