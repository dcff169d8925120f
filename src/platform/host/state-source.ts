/** Where the state of a restored fleet comes from, and how it is changed before any voter runs. */

import type { EncryptionKey } from "#apiserver/encryption/keyring.ts";
import type { RestoredFleet, RestoreOptions } from "#cli/cli-actions.ts";
import type { Mutation, StoreReader } from "#store/types.ts";
import type { BoardIdentity } from "./board-identity.ts";

/** The source of a snapshot that is taken from a backup. */
export interface StateSource {
  /** The source's name in messages. */
  readonly title?: string;
  /** The ID of the backup. */
  readonly backup?: string;
  /** Further changes of the restored state, whose secrets are encrypted with `keys`. `node` is this board. */
  readonly amend?: (reader: StoreReader, node: string, keys: readonly EncryptionKey[]) => Promise<readonly Mutation[]>;
}

export type RestoreFleet = (
  options: RestoreOptions,
  progress: (line: string) => void,
  source: StateSource,
) => Promise<RestoredFleet>;

export interface PresentFleet {
  readonly identity: BoardIdentity;
  readonly caSha256: string | undefined;
  /** This board is the only voter, and no other board is known. */
  readonly isAlone: boolean;
}

/** A fleet that a restore has put aside. Its files may be incomplete after a power cut. */
interface ReplacedFleet {
  readonly path: string;
  readonly identity: BoardIdentity | undefined;
  readonly caSha256: string | undefined;
}

export interface BoardFleets {
  readonly present: PresentFleet | undefined;
  /** The latest is last. */
  readonly replaced: readonly ReplacedFleet[];
}

/** What a restore of a fleet does to this board. */
export interface RestoringBoard {
  /** Throws `UsageError` while another command has the lock. */
  lock(dataDir: string): Promise<Disposable>;
  readFleets(dataDir: string): Promise<BoardFleets>;
  /** Stops the fleet and its pods, and moves its keys and state into a folder of their own. Its volumes stay. */
  setFleetAside(dataDir: string, usesService: boolean, progress: (line: string) => void): Promise<void>;
  readonly restoreFleet: RestoreFleet;
  startService(progress: (line: string) => void): Promise<void>;
}
