/**
 * A voter's part in a key rotation: it saves the next key in its own file, and confirms that in the store. A voter
 * without the fleet's current key exits.
 */
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import type { StoreReader } from "#store/types.ts";
import { confidentialPrefixes } from "./encrypted-store.ts";
import { type Keyring, parseEncryptionKey } from "./keyring.ts";
import { encryptionPrefix, holderKey, nextKey, primaryKey, readPrimaryKeyId } from "./primary-key.ts";
import { decryptValue, keyIdOf } from "./value-cipher.ts";

const retryMs = 1_000;

export interface FollowKeysOptions {
  /** The raw store, which does not decrypt. */
  readonly store: Pick<ReplicatedStore, "reader" | "transact">;
  readonly self: VoterId;
  readonly keyring: Keyring;
  /** Called when this voter lacks the fleet's key, and so cannot read Secrets for its boards. */
  readonly onMissing: (keyId: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Receives new encryption keys until the signal aborts. Never rejects. */
export async function followKeys(options: FollowKeysOptions, signal: AbortSignal): Promise<void> {
  const { store, clock, log } = options;
  while (!signal.aborted) {
    try {
      const after = store.reader.revision;
      await receiveNextKey(options, signal);
      await checkPrimaryKey(options);
      for await (const { events } of store.reader.watch({ prefix: encryptionPrefix, after, signal })) {
        if (events.some(({ key }) => key === nextKey)) await receiveNextKey(options, signal);
        if (events.some(({ key }) => key === primaryKey)) await checkPrimaryKey(options);
      }
    } catch (error) {
      if (signal.aborted) return;
      log.warn("cannot receive the fleet's next encryption key yet", { reason: messageOf(error) });
      await delay(clock, retryMs, signal).catch(() => {});
    }
  }
}

async function checkPrimaryKey({ store, keyring, onMissing }: FollowKeysOptions): Promise<void> {
  const id = await readPrimaryKeyId(store.reader);
  if (id !== undefined && keyring.find(id) === undefined) onMissing(id);
}

async function receiveNextKey({ store, self, keyring, log }: FollowKeysOptions, signal: AbortSignal): Promise<void> {
  const next = await store.reader.get(nextKey);
  if (next === undefined) return;
  const key = parseEncryptionKey(decryptValue(nextKey, next.value, keyring));
  if (keyring.find(key.id) === undefined) await keyring.keepOnly(await idsInUse(store.reader));
  await keyring.add(key);
  const holder = holderKey(self);
  if ((await store.reader.get(holder))?.value === key.id) return;
  await store.transact({ compares: [], mutations: [{ type: "put", key: holder, value: key.id }] }, signal);
  log.info("received the fleet's next encryption key", { key: key.id });
}

/** The IDs of the keys still needed: the primary key, and each key that encrypts a stored value. */
async function idsInUse(reader: StoreReader): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  const primary = await readPrimaryKeyId(reader);
  if (primary !== undefined) ids.add(primary);
  for (const prefix of confidentialPrefixes) {
    for (const { value } of (await reader.range({ prefix })).items) {
      const id = keyIdOf(value);
      if (id !== undefined) ids.add(id);
    }
  }
  return ids;
}
