/** A transfer of a PersistentVolume's archive between a board and a file of this machine. */
export interface ArchiveRequest {
  readonly volume: string;
  /** The board, for a save. */
  readonly from?: string;
  /** The board, for a restore. */
  readonly to?: string;
  readonly file: string;
  /** Runs after the last byte. If it rejects, neither the file nor the volume is changed. */
  readonly confirm?: () => Promise<void>;
  /** Sends the request with the rights of this namespace, which only allow saving one of its own claims. */
  readonly namespace?: string;
  /** Skips unreadable files. */
  readonly partial?: boolean;
  /** Reads while pods use the volume. */
  readonly live?: boolean;
}

/** Transfers an archive, and shows the progress. Resolves with the files that could not be read. */
export type TransferArchive = (request: ArchiveRequest, signal: AbortSignal) => Promise<readonly string[]>;
