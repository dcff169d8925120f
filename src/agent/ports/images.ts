/** The credentials, the results and the failures of a pull. */

/** Login data for a registry. */
export interface RegistryCredential {
  readonly username: string;
  readonly password: string;
}

/** The credentials for an image's registry, in the order in which they are tried. */
export type Credentials = (reference: string) => readonly RegistryCredential[];

export type FetchFailure =
  /** The other side does not answer, or has stopped in between. */
  | "unreachable"
  /** The registry has no such tag or digest. */
  | "missing"
  /** The engine's own pull may get further. */
  | "unsupported"
  /** It would not. */
  | "final";

export class FetchError extends Error {
  override readonly name = "FetchError";
  readonly failure: FetchFailure;

  constructor(failure: FetchFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.failure = failure;
  }
}

/** The engine has read an archive, and cannot make an image of it although its disk has room. */
export class ImageRefusedError extends Error {
  override readonly name = "ImageRefusedError";
}

export interface FetchedImage {
  /** The `buildTag` under which the engine has it. */
  readonly tag: string;
  readonly digest: string;
  /** By the name of each source. */
  readonly bytesFrom: ReadonlyMap<string, number>;
}

/** A source that sends less within its time limit has stalled. */
export const trickleBytes = 1_024;
