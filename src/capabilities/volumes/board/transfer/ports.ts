/** The port that copies a directory to another board. */
import type { WhilePaused } from "../../contract/volume-access.ts";

/** A two-way byte stream between two boards, such as a TCP socket. */
export interface CopyLink extends AsyncIterable<Uint8Array> {
  /** Sends bytes, and resolves when more may be written. */
  write(bytes: Uint8Array): Promise<void>;
  close(): void;
}

/** A complete copy: a crash-consistent state of the volume at `time`. */
export interface CopyState {
  /** The copy's time in milliseconds since 1970, by the source's clock. */
  readonly time: number;
  /** The number of entries that are not directories. */
  readonly files: number;
  readonly bytes: number;
}

export interface CopyResult extends CopyState {
  /** If false, the copy is unchanged, and any pause was only for another volume of the group. */
  readonly hasChanged: boolean;
  /** The bytes that this board has sent. */
  readonly sentBytes: number;
  readonly pausedMs: number;
  /** The damage found. Set on the receiving board, if it has checked its copy or received it in full. */
  readonly findings?: PassFindings;
}

/** The damage that a pass has found. Each text names a few entries and their defects. */
export interface PassFindings {
  /** The damage that remains in the copy after the pass. */
  readonly damage: string | undefined;
  readonly repaired: string | undefined;
  /** Entries that the source cannot read, or that are silently corrupted there. */
  readonly sourceDamage: string | undefined;
}

/** The checks that the target runs with a pass (`docs/design/verified-copies.md`). */
export interface PassChecks {
  /** The check to run before the pass, which repairs any damage. `status` reads only changed or unchecked entries. */
  readonly before?: "status" | "content" | undefined;
  /** True in the last pass of a move, which checks file metadata in parallel and skips checksums. */
  readonly isLast?: boolean;
}

/** A range of the entries. Both numbers are fractions of 1, and the range wraps around. */
export interface EntryRange {
  readonly from: number;
  readonly length: number;
}

/** Selects the file content that a check reads. The metadata of all files is always checked. */
export interface CheckScope {
  /** If set, the check reads content from the beginning at full speed, for at most this time. */
  readonly readMsMax?: number;
  /** If set, the check reads these entries at a limited rate, while passes continue. */
  readonly share?: EntryRange;
}

export interface CopyHealth {
  readonly damage: string | undefined;
  /** True if some files have no stored checksum, so only a comparison with the source can check them. */
  readonly lacksSums: boolean;
}

export interface SendOptions {
  /** Pauses the volume's writers. Called up to three times, and not at all if nothing has changed. */
  readonly whilePaused: WhilePaused;
  /**
   * Set for a volume in a group. Waits until every volume's pass has called it, and returns whether all passed `true`.
   * This lets an unchanged volume join the pause that another one needs.
   */
  readonly all?: ((vote: boolean) => Promise<boolean>) | undefined;
  /** The copy fails if a pass with paused pods takes longer than this. The default is 20 s. */
  readonly pauseMsMax?: number;
  /** Whether a source without files may replace a copy that has some. */
  readonly mayBeEmpty: boolean;
  readonly signal: AbortSignal;
}

/**
 * Commits a copy together with the others of its group. Called with the copy's new time, once its journal is on the
 * disk. If the call rejects, the copy stays unchanged. `signal` aborts when the link fails.
 */
export type Agree = (time: number, signal: AbortSignal) => Promise<void>;

/** Copies directories between boards. A failure is a `CopyError`, and leaves the last complete copy intact. */
export interface VolumeCopier {
  /** Sends the changes of the directory `source` to the other board, and closes the link. */
  send(source: string, link: CopyLink, options: SendOptions): Promise<CopyResult>;
  /** Receives one pass into `place`, the directory of this copy, and closes the link. */
  receive(place: string, link: CopyLink, signal: AbortSignal, checks?: PassChecks, agree?: Agree): Promise<CopyResult>;
  /** Compares the copy's files with their recorded state. Damage is reported by every check until it is repaired. */
  check(place: string, scope: CheckScope, signal: AbortSignal): Promise<CopyHealth>;
  /** Finishes or drops an interrupted update, and returns the copy's state if complete. `agreedTime`: see `Agree`. */
  open(place: string, agreedTime?: number): Promise<CopyState | undefined>;
  /**
   * Renames the complete copy's files to `directory`, which is missing or empty and on the same file system, and
   * removes `place`. May be repeated: undefined if `place` is gone and `directory` exists.
   */
  promote(place: string, directory: string): Promise<CopyState | undefined>;
}
