/** Decides for how long a board keeps a blob. Pure. */
import { lifetimes } from "#lib/lifetimes.ts";

export interface BlobFacts {
  readonly isWhole: boolean;
  /** The blob belongs to a loaded image that this board stores for the fleet, or to a transfer in progress. */
  readonly isNeeded: boolean;
  /** The blob once belonged to a loaded image that this board stored. */
  readonly isCopy: boolean;
  /** The catalogue lacks the blob, so it may belong to a stored image. */
  readonly isUnknown: boolean;
  /** The blob was uploaded, and no LoadedImage refers to it yet. */
  readonly isUploaded: boolean;
  /** The blob's image is not in the engine: not yet, or no longer. */
  readonly isAwaited: boolean;
  /** True if this board downloaded the blob for the boards of its site, and the engine still has its image. */
  readonly isCached: boolean;
  /** Time since the blob was last downloaded or requested, or since this process started. */
  readonly idleMs: number;
}

export interface BoardFacts {
  /** Whether other boards may request blobs from this one. */
  readonly isAsked: boolean;
  /** Whether a voter has confirmed which images the board must store. */
  readonly isInStep: boolean;
  readonly isDiskShort: boolean;
}

/** How long a recently used blob is kept: enough for a rollout's other boards to fetch it, or a pod to retry. */
const recentMs = 10 * 60_000;
/** How long an unfinished transfer is kept: enough for a link to recover, or a user to resume an upload. */
const unfinishedMs = lifetimes.images.unfinishedMs;

/** The time until the blob is removed: 0 for now, and infinite while it stays. */
export function remainingRetentionMs(blob: BlobFacts, { isAsked, isInStep, isDiskShort }: BoardFacts): number {
  const after = (limitMs: number) => Math.max(0, limitMs - blob.idleMs);
  if (blob.isNeeded || ((blob.isCopy || blob.isUnknown) && !isInStep)) return Number.POSITIVE_INFINITY;
  if (!blob.isWhole || blob.isUploaded || blob.isAwaited) return after(isDiskShort ? recentMs : unfinishedMs);
  if (blob.isCopy) return after(recentMs);
  if (!isAsked || isDiskShort) return 0;
  return blob.isCached ? Number.POSITIVE_INFINITY : after(recentMs);
}
