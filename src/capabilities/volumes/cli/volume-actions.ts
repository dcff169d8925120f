/** The actions behind `bramble volume`. */
import type { AdministratorFiles } from "../../../cli/cli-actions.ts";

/** A transfer of a PersistentVolume's archive between two boards, or between a board and a file of this machine. */
export interface ArchiveRequest {
  readonly volume: string;
  readonly from?: string;
  readonly to?: string;
  /** The local archive file. It is the source or the target if only one board is given. */
  readonly file?: string;
  /** Sends the request with the rights of this namespace, which only allow saving one of its own claims. */
  readonly namespace?: string;
  /** Skips unreadable files. */
  readonly partial?: boolean;
  /** Reads while pods use the volume. */
  readonly live?: boolean;
  /** A board that must move its old directory of the volume to the trash. If set, nothing is transferred. */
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
