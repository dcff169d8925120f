/** The actions behind `bramble volume`. */

import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { ArchiveRequest } from "../contract/archive-transfer.ts";
import type { OpenFilesSocket } from "../contract/files/claim-files.ts";

export interface Upload {
  readonly content: AsyncIterable<Uint8Array>;
  /** Absent for a pipe. */
  readonly bytes?: number;
  readonly isExecutable?: boolean;
}

/** Passes a file's content to `write`, and resolves if it was whole. */
export type Download = (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>;

export interface VolumeActions {
  /**
   * Throws `UsageError` for a file that cannot be written, or is no intact archive. Changes nothing. For a restore,
   * returns the archive's size.
   */
  checkVolumeFile(path: string, purpose: "save" | "restore"): Promise<number | undefined>;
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
  /** Finds a voter for requests about a claim's files, which `signal` ends. */
  connectToFiles(files: AdministratorFiles, signal: AbortSignal): Promise<OpenFilesSocket>;
  /** Opens a file of this machine, or standard input for `-`. Throws `UsageError`. */
  openUpload(path: string, signal: AbortSignal): Promise<Upload>;
  /**
   * Saves to a new file, which has `name` if `target` is a folder, or to standard output for `-`. Returns the file's
   * path. Leaves nothing behind if it fails.
   */
  saveDownload(target: string, name: string, download: Download): Promise<string>;
}
