/** The fleet's current and next encryption key, recorded in the store so that all voters agree. */
import { z } from "zod";
import type { ReplicatedStore } from "#replication/ports.ts";
import { revision, type StoreKey, type StoreReader } from "#store/types.ts";
import type { Keyring } from "./keyring.ts";

export const encryptionPrefix = "/bramble/encryption/";
export const primaryKey: StoreKey = `${encryptionPrefix}primary`;
/** The next key, encrypted with the primary one, while it is handed to all voters. */
export const nextKey: StoreKey = `${encryptionPrefix}next`;
/** The store key that records the last encryption key that a voter received. */
export const holderKey = (voter: string): StoreKey => `${encryptionPrefix}holders/${voter}`;

const primarySchema = z.object({ id: z.string() });

/** Reads the ID of the current encryption key; undefined if the fleet does not encrypt. */
export async function readPrimaryKeyId(reader: StoreReader): Promise<string | undefined> {
  const found = await reader.get(primaryKey);
  return found === undefined ? undefined : primarySchema.parse(JSON.parse(found.value)).id;
}

export function primaryText(id: string): string {
  return JSON.stringify({ id } satisfies z.infer<typeof primarySchema>);
}

/** Records the newest key as primary if there is none. The leader runs this, so that even the first secret is encrypted. */
export async function ensurePrimaryKey(
  store: Pick<ReplicatedStore, "reader" | "readBarrier" | "transact">,
  keyring: Keyring,
): Promise<void> {
  const { newest } = keyring;
  if (newest === undefined) return;
  await store.readBarrier();
  if ((await readPrimaryKeyId(store.reader)) !== undefined) return;
  await store.transact({
    compares: [{ key: primaryKey, modRevision: revision(0) }],
    mutations: [{ type: "put", key: primaryKey, value: primaryText(newest.id) }],
  });
}
