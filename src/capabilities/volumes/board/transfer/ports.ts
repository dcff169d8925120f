/** A copy of a directory on another board, as the board's part sees it. */
import type { HoldStill } from "../../contract/volume-access.ts";

/** Bytes in both directions between the two boards. A TCP socket is one. */
export interface CopyLink extends AsyncIterable<Uint8Array> {
  /** Resolves when more may be written. */
  write(bytes: Uint8Array): Promise<void>;
  close(): void;
}

/** A complete copy: what a power cut at `time` would have left. */
export interface CopyState {
  /** Milliseconds since 1970, by the source's clock. */
  readonly time: number;
  /** All entries but directories. */
  readonly files: number;
  readonly bytes: number;
}

export interface CopyResult extends CopyState {
  /** If false, the copy is as it was. The volume was then held still only for another one of its group. */
  readonly hasChanged: boolean;
  /** By this board. */
  readonly sentBytes: number;
  readonly heldMs: number;
  /** On the target, if it has checked its copy or has made it from nothing. */
  readonly findings?: PassFindings;
}

/** Each text names a few entries, and what is wrong with them. */
export interface PassFindings {
  /** What the copy still has after the pass. */
  readonly damage: string | undefined;
  readonly repaired: string | undefined;
  /** Entries that the source cannot read, or that have changed there by themselves. */
  readonly sourceDamage: string | undefined;
}

/** What the target checks with a pass (`docs/design/verified-copies.md`). */
export interface PassChecks {
  /** Finds damage first, which the pass repairs. `status` reads only entries that have changed or have no sum. */
  readonly before?: "status" | "content" | undefined;
  /** The source answers questions about its content. One of release 0.6.0 does not. */
  readonly canCompare?: boolean;
  /** The last pass of a move: the status is checked meanwhile, and no time is spent on sums. */
  readonly isLast?: boolean;
}

/** A part of all entries. Both are fractions of 1, and the part wraps around. */
export interface WeekShare {
  readonly from: number;
  readonly length: number;
}

/** The content that a check reads, besides the status of all entries. */
export interface CheckScope {
  /** At full speed, from the beginning, for at most so long. */
  readonly readMsMax?: number;
  /** At a limited rate, while passes go on. */
  readonly share?: WeekShare;
}

export interface CopyHealth {
  readonly damage: string | undefined;
  /** The content of some entries can be checked only by a comparison with the source. */
  readonly lacksSums: boolean;
}

export interface SendOptions {
  /** Called up to three times, and not at all if nothing has changed. */
  readonly holdStill: HoldStill;
  /**
   * For a volume that is sent together with others. Waits until each of their passes has asked, and tells whether all have
   * voted true. So a volume without changes takes part in the pause that another one needs.
   */
  readonly all?: ((vote: boolean) => Promise<boolean>) | undefined;
  /** The copy fails if one last pass takes longer. 20 s unless given. */
  readonly holdMsMax?: number;
  /** Whether a source without files may replace a copy that has some. */
  readonly mayBeEmpty: boolean;
  readonly signal: AbortSignal;
}

/**
 * For a copy that counts only together with others. Called with the time that the copy will have, once its journal is on the
 * disk. If it rejects, the copy stays as it was. `signal` aborts when the link fails.
 */
export type Agree = (time: number, signal: AbortSignal) => Promise<void>;

/** Failures are `CopyError`s with a reason and a message for people. The last complete copy stays. */
export interface VolumeCopier {
  /** Closes the link, as `receive` does. */
  send(source: string, link: CopyLink, options: SendOptions): Promise<CopyResult>;
  /** `place` is a directory that belongs to this one copy. */
  receive(place: string, link: CopyLink, signal: AbortSignal, checks?: PassChecks, agree?: Agree): Promise<CopyResult>;
  /** Compares the copy's files with what was recorded of them. Damage that it finds is found again until it is repaired. */
  check(place: string, scope: CheckScope, signal: AbortSignal): Promise<CopyHealth>;
  /** Finishes or drops what a power cut has left. Undefined if there is no complete copy. `agreedTime`: see `Agree`. */
  open(place: string, agreedTime?: number): Promise<CopyState | undefined>;
  /**
   * Renames the complete copy's files to `directory`, which is missing or empty and on the same file system, and removes
   * `place`. May be repeated: undefined if `place` is gone and `directory` exists.
   */
  promote(place: string, directory: string): Promise<CopyState | undefined>;
}
