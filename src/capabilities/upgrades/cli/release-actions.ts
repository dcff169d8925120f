/** The actions behind `bramble release`, which the daemon implements. */
import type { ReleaseList } from "../contract/release-list.ts";

export interface SignOptions {
  /** The file of the secret key. */
  readonly key: string;
  readonly version: string | undefined;
  readonly validMs: number | undefined;
}

export interface SignedList {
  readonly list: ReleaseList;
  readonly keyId: string;
}

export interface ReleaseActions {
  /** Writes two new files, and resolves with the key's id. */
  makeReleaseKey(secretPath: string, publicPath: string): Promise<string>;
  signRelease(directory: string, options: SignOptions): Promise<SignedList>;
}
