/**
 * Rotates the key for the fleet's secrets: sends the new key to every voter, encrypted with the old one; makes it the
 * primary key once all voters have stored it; then re-encrypts all confidential values. It may be interrupted at any
 * point and run again. The old key stays in the voters' files until the next rotation, because history may still need
 * it.
 */
import { ApiError } from "#api/api-error.ts";
import { type Clock, delay } from "#lib/clock.ts";
import type { Rotation } from "#protocol/operations-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import type { StoreKey, TxnResult } from "#store/types.ts";
import { confidentialPrefixes } from "./encrypted-store.ts";
import { type EncryptionKey, type Keyring, newEncryptionKey, parseEncryptionKey } from "./keyring.ts";
import { holderKey, nextKey, primaryKey, primaryText, readPrimaryKeyId } from "./primary-key.ts";
import { decryptValue, encryptValue, keyIdOf } from "./value-cipher.ts";

/** How long to wait for all voters to receive the key; shorter than a client's timeout. */
const handOverMsMax = 20_000;
const checkEveryMs = 100;
const pageSize = 100;

export interface RotateKeyOptions {
  /** The raw store, which does not decrypt. */
  readonly store: Pick<ReplicatedStore, "reader" | "readBarrier" | "transact" | "members">;
  readonly keyring: Keyring;
  readonly clock: Clock;
}

/** Rotates the encryption key. Throws `ApiError` (409) if a voter does not receive the new one. */
export async function rotateKey(options: RotateKeyOptions): Promise<Rotation> {
  const { store, keyring } = options;
  await store.readBarrier();
  const id = await readPrimaryKeyId(store.reader);
  const primary = id === undefined ? undefined : keyring.find(id);
  if (primary === undefined)
    throw ApiError.serviceUnavailable("this fleet has no encryption key: create a new fleet with `bramble init`");
  const next = await publishNextKey(options, primary);
  await waitUntilAllHaveKey(options, next.id);
  const mutations = [
    { type: "put", key: primaryKey, value: primaryText(next.id) },
    { type: "delete", key: nextKey },
  ] as const;
  await store.transact({ compares: [], mutations });
  const rewritten = await reencryptAll(options, next);
  return { keyId: next.id, rewritten };
}

/** Publishes a new key to the voters, or resumes with the key of an interrupted rotation. */
async function publishNextKey({ store, keyring }: RotateKeyOptions, primary: EncryptionKey): Promise<EncryptionKey> {
  const pending = await store.reader.get(nextKey);
  if (pending !== undefined) return parseEncryptionKey(decryptValue(nextKey, pending.value, keyring));
  const next = newEncryptionKey();
  const value = encryptValue(nextKey, JSON.stringify(next), primary);
  await store.transact({ compares: [], mutations: [{ type: "put", key: nextKey, value }] });
  return next;
}

async function waitUntilAllHaveKey({ store, clock }: RotateKeyOptions, keyId: string): Promise<void> {
  const endMs = clock.monotonicMs() + handOverMsMax;
  for (;;) {
    const held = await Promise.all(
      store.members.map(async ({ id }) => (await store.reader.get(holderKey(id)))?.value === keyId),
    );
    const missing = store.members.filter((_, at) => !held[at]).map(({ node }) => node);
    if (missing.length === 0) return;
    if (clock.monotonicMs() >= endMs) {
      throw ApiError.conflict(
        { group: "", plural: "voters" },
        missing.join(","),
        "it has not received the new key: start it, or remove it with `bramble voters remove`, then try again",
      );
    }
    await delay(clock, checkEveryMs);
  }
}

async function reencryptAll({ store, keyring }: RotateKeyOptions, key: EncryptionKey): Promise<number> {
  let rewritten = 0;
  for (const prefix of confidentialPrefixes) {
    let after: StoreKey | undefined;
    for (;;) {
      const page = await store.reader.range({ prefix, limit: pageSize, ...(after !== undefined && { after }) });
      for (const item of page.items) if (await reencryptValue(item.key)) rewritten += 1;
      after = page.items.at(-1)?.key;
      if (!page.more || after === undefined) break;
    }
  }
  return rewritten;

  /** Re-encrypts one value. A concurrent write already uses the new key. */
  async function reencryptValue(place: StoreKey): Promise<boolean> {
    for (;;) {
      const found = await store.reader.get(place);
      if (found === undefined || keyIdOf(found.value) === key.id) return false;
      const value = encryptValue(place, decryptValue(place, found.value, keyring), key);
      const result: TxnResult = await store.transact({
        compares: [{ key: place, modRevision: found.modRevision }],
        mutations: [{ type: "put", key: place, value }],
      });
      if (result.kind === "committed") return true;
    }
  }
}
