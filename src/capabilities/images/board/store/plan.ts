/** Decides for how long a board keeps a blob. Pure. */

export interface BlobFacts {
  readonly isWhole: boolean;
  /** It is part of a loaded image that this board keeps for the fleet, or of an image that is moving now. */
  readonly isNeeded: boolean;
  /** It was once part of such a copy. */
  readonly isCopy: boolean;
  /** The catalogue lacks it, so it may be part of a copy. */
  readonly isUnknown: boolean;
  /** A person has sent it, and no LoadedImage has named it yet. */
  readonly isUploaded: boolean;
  /** It has come for an image that is not in the engine: not yet, or no longer. */
  readonly isAwaited: boolean;
  /** This board has fetched it for its site, and the engine still has its image. */
  readonly isCached: boolean;
  /** Since it last arrived or was asked for, or since this process began. */
  readonly idleMs: number;
}

export interface BoardFacts {
  /** There are boards that may ask this one. */
  readonly isAsked: boolean;
  /** A voter has confirmed which images the board keeps. */
  readonly isInStep: boolean;
  readonly isDiskShort: boolean;
}

/** The other boards of a rollout have taken it by then, and a pod has tried again. */
const recentMs = 10 * 60_000;
/** For a link or a person to come back. */
const unfinishedMs = 24 * 3_600_000;

/** The time until the blob is removed: 0 for now, and infinite while it stays. */
export function remainingMs(blob: BlobFacts, { isAsked, isInStep, isDiskShort }: BoardFacts): number {
  const after = (limitMs: number) => Math.max(0, limitMs - blob.idleMs);
  if (blob.isNeeded || ((blob.isCopy || blob.isUnknown) && !isInStep)) return Number.POSITIVE_INFINITY;
  if (!blob.isWhole || blob.isUploaded || blob.isAwaited) return after(isDiskShort ? recentMs : unfinishedMs);
  if (blob.isCopy) return after(recentMs);
  if (!isAsked || isDiskShort) return 0;
  return blob.isCached ? Number.POSITIVE_INFINITY : after(recentMs);
}
