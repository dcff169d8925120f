/** The actions behind `bramble volume`. */
import type { AdministratorFiles } from "../../../cli/cli-actions.ts";

/** A transfer of a PersistentVolume's archive between two boards, or between a board and a file of this machine. */
export interface ArchiveRequest {
  readonly volume: string;
  readonly from?: string;
  readonly to?: string;
  /** The source or the target, if only one board is given. */
  readonly file?: string;
  /** Asks with the rights in this namespace, which allow only saving the volume of one of its claims. */
  readonly namespace?: string;
  /** Skips unreadable files. */
  readonly partial?: boolean;
  /** Reads while pods use the volume. */
  readonly live?: boolean;
  /** Instead of a transfer: the board from which the volume has moved, whose old directory goes to the trash. */
  readonly remove?: string;
}

export interface VolumeActions {
  /** Throws `UsageError` for a file that cannot be written, or is no intact archive. Changes nothing. */
  checkVolumeFile(path: string, purpose: "save" | "restore"): Promise<void>;
  /**
   * Resolves with the unreadable files, once the archive is verified and in place. `progress` is called with the bytes
   * transferred and an estimate of their total.
   */
  transferArchive(
    files: AdministratorFiles,
    request: ArchiveRequest,
    progress: (bytes: number, of: number) => void,
    signal: AbortSignal,
  ): Promise<readonly string[]>;
}
