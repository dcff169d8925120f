/** The actions of `bramble upgrade` and `bramble release`. Each throws `UsageError` for a user's mistake. */
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { EnsureOwnerKey } from "../contract/owner-key.ts";
import type { ReleaseFile, ReleaseList, SignedRelease } from "../contract/release-list.ts";
import type { UpgradeFile } from "../contract/upgrade.ts";

export type OnProgress = (what: string, bytes: number, totalBytes: number) => void;

/** An opened release. Disposing of it removes its temporary files. */
export interface OpenedRelease extends SignedRelease, AsyncDisposable {
  /** Whether the release's files must be downloaded or unpacked. */
  readonly isRemote: boolean;
  /** Returns the release list if one of the keys has signed it. */
  verify(keys: readonly string[]): ReleaseList;
  /** Downloads the file if needed, and verifies it against the release list. */
  check(file: ReleaseFile, onProgress: OnProgress): Promise<void>;
  /** Uploads the file to the board, resuming an interrupted upload. Call this after `check`. */
  send(file: ReleaseFile, board: string, onProgress: OnProgress): Promise<UpgradeFile & { readonly sentBytes: number }>;
}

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

export interface UpgradeActions {
  /** Writes two new files, and resolves with the key's id. */
  makeReleaseKey(secretPath: string, publicPath: string): Promise<string>;
  signRelease(directory: string, options: SignOptions): Promise<SignedList>;
  readonly ensureOwnerKey: EnsureOwnerKey;
  /**
   * Opens a release. `source` is its directory, a file in that directory, or the URL of either. Without it, opens the npm
   * package's release, and signs that with the owner's key.
   */
  openRelease(files: AdministratorFiles, source: string | undefined, signal: AbortSignal): Promise<OpenedRelease>;
  /** Reads a public key file. The returned `text` is the key on one line. */
  readPublicKey(path: string): Promise<{ readonly id: string; readonly text: string }>;
  /** Signs a key list with the secret key in `keyPath`. The returned `signer` is the matching public key. */
  signKeyList(list: string, keyPath: string): Promise<{ readonly signature: string; readonly signer: string }>;
  /** Replaces the keys that the board on this machine trusts. */
  keepKeys(dataDir: string, keys: readonly string[]): Promise<void>;
}
