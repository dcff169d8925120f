/** The replicated store, for a capability that keeps records of its own outside `/registry/`. */
import type { ReplicatedStore } from "#replication/ports.ts";
import { type Compare, type KeyValue, revision, type StoreKey, type Txn } from "#store/types.ts";

export type PluginStore = Pick<ReplicatedStore, "reader" | "readBarrier" | "transact" | "leadership" | "members">;
export type PluginTxn = Txn;

/** The condition that a key is still as it was read, or still absent. */
export function whileUnchanged(key: StoreKey, read: KeyValue | undefined): Compare {
  return { key, modRevision: read?.modRevision ?? revision(0) };
}
