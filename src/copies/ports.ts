/** A copy of a directory on another board, as the board's part sees it. */

/** Bytes in both directions between the two boards. A TCP socket is one. */
export interface CopyLink extends AsyncIterable<Uint8Array> {
  /** Resolves when more may be written. */
  write(bytes: Uint8Array): Promise<void>;
  close(): void;
}

/** Runs `lastPass` while nothing writes to the volume. The writers go on afterwards, whatever happens. */
export type HoldStill = <T>(lastPass: () => Promise<T>) => Promise<T>;

/** A complete copy: what a power cut at `time` would have left. */
export interface CopyState {
  /** Milliseconds since 1970, by the source's clock. */
  readonly time: number;
  /** All entries but directories. */
  readonly files: number;
  readonly bytes: number;
}

export interface CopyResult extends CopyState {
  /** If false, nothing was written on either board, and nothing was held still. */
  readonly hasChanged: boolean;
  /** By this board. */
  readonly sentBytes: number;
  readonly heldMs: number;
}

export interface SendOptions {
  /** Called up to three times, and not at all if nothing has changed. */
  readonly holdStill: HoldStill;
  /** The copy fails if one last pass takes longer. 20 s unless given. */
  readonly holdMsMax?: number;
  /** Whether a source without files may replace a copy that has some. */
  readonly mayBeEmpty: boolean;
  readonly signal: AbortSignal;
}

/** Failures are `CopyError`s with a reason and a message for people. The last complete copy stays. */
export interface VolumeCopier {
  /** Closes the link, as `receive` does. */
  send(source: string, link: CopyLink, options: SendOptions): Promise<CopyResult>;
  /** `place` is a directory that belongs to this one copy. */
  receive(place: string, link: CopyLink, signal: AbortSignal): Promise<CopyResult>;
  /** Finishes or drops what a power cut has left. Undefined if there is no complete copy. */
  open(place: string): Promise<CopyState | undefined>;
  /**
   * Renames the complete copy's files to `directory`, which is missing or empty and on the same file system, and removes
   * `place`. May be repeated: undefined if `place` is gone and `directory` exists.
   */
  promote(place: string, directory: string): Promise<CopyState | undefined>;
}
