/** Where the state of a restored fleet comes from, and how it is changed before any voter runs. */

import type { EncryptionKey } from "../../apiserver/encryption/keyring.ts";
import type { RestoredFleet, RestoreOptions } from "../../cli/cli-actions.ts";
import type { Mutation, StoreReader } from "../../store/types.ts";

/** The source of a snapshot that is taken from a backup. */
export interface StateSource {
  /** The source's name in messages. */
  readonly title?: string;
  /** Further changes of the restored state, whose secrets are encrypted with `keys`. `node` is this board. */
  readonly amend?: (reader: StoreReader, node: string, keys: readonly EncryptionKey[]) => Promise<readonly Mutation[]>;
}

export type RestoreFleet = (
  options: RestoreOptions,
  progress: (line: string) => void,
  source: StateSource,
) => Promise<RestoredFleet>;
