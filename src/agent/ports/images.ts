/** The credentials, the results and the failures of a pull. */

/** Login data for a registry. */
export interface RegistryCredential {
  readonly username: string;
  readonly password: string;
}

/** The credentials for an image's registry, in the order in which they are tried. */
export type Credentials = (reference: string) => readonly RegistryCredential[];

export type FetchFailure =
  /** The server does not answer, or stopped during the transfer. */
  | "unreachable"
  /** The registry has no such tag or digest. */
  | "missing"
  /** A pull by the engine may still succeed. */
  | "unsupported"
  /** A pull by the engine would fail too. */
  | "final";

export class FetchError extends Error {
  override readonly name = "FetchError";
  readonly failure: FetchFailure;

  constructor(failure: FetchFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.failure = failure;
  }
}

/** The image has no build for this board's architecture. */
export class NoBuildError extends FetchError {}

/** The engine cannot import an image archive, although its disk has enough space. */
export class ImageRefusedError extends Error {
  override readonly name = "ImageRefusedError";
}

export interface FetchedImage {
  /** The internal tag under which the engine stores this build of the image. */
  readonly tag: string;
  readonly digest: string;
  /** The bytes received, by source name. */
  readonly bytesFrom: ReadonlyMap<string, number>;
}

/** A source that sends fewer bytes than this within its timeout has stalled. */
export const trickleBytes = 1_024;
