import { OperationalError } from "#lib/errors.ts";

export const copyFailures = [
  /** The source has no files, and the copy has some. */
  "SourceEmpty",
  /** The source changed while its pods were paused. */
  "SourceChanging",
  "SourceFailed",
  "HoldTooLong",
  "TargetFull",
  "TargetFailed",
  "LinkLost",
  /** The other board sent something that this release does not accept. */
  "BadPeer",
  "NoCopy",
] as const;

export type CopyFailure = (typeof copyFailures)[number];

/** A failed copy. Both boards get the same reason and message, unless the link is broken. */
export class CopyError extends OperationalError {
  readonly reason: CopyFailure;

  constructor(reason: CopyFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

export function badPeerError(what: string, cause?: unknown): CopyError {
  const remedy = "Check that both boards run the same release";
  return new CopyError("BadPeer", `the other board sent ${what}. ${remedy}`, { cause });
}
