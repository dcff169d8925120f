/**
 * The replicated store with its confidential values encrypted. They are encrypted once, before they are proposed, so
 * that every voter applies the same text: logs, state, snapshots and messages between voters hold ciphertext alone.
 */
import { OperationalError } from "#lib/errors.ts";
import type { Leadership, Member, NoMajorityError, ReplicatedStore, VoterId } from "#replication/ports.ts";
import type {
  KeyValue,
  Mutation,
  StoreEvent,
  StoreKey,
  StoreReader,
  Txn,
  TxnResult,
  WatchBatch,
  WatchRequest,
} from "#store/types.ts";
import type { EncryptionKey, Keyring } from "./keyring.ts";
import { readPrimaryKeyId } from "./primary-key.ts";
import { decryptValue, encryptValue } from "./value-cipher.ts";

/** Secrets, the key of the fleet's CA, and the key that signs tokens. */
export const confidentialPrefixes: readonly StoreKey[] = [
  "/registry/core/secrets/",
  "/bramble/ca",
  "/bramble/service-account-key",
];

function isConfidential(key: StoreKey): boolean {
  return confidentialPrefixes.some((prefix) => key.startsWith(prefix));
}

/** Whether keys below `prefix` may be confidential. */
function mayContainConfidential(prefix: StoreKey): boolean {
  return confidentialPrefixes.some((known) => known.startsWith(prefix) || prefix.startsWith(known));
}

/** Wraps a store: encrypts confidential values on write and decrypts them on read. */
export class EncryptedStore implements ReplicatedStore {
  readonly reader: StoreReader;
  readonly #store: ReplicatedStore;
  readonly #keyring: Keyring;

  constructor(store: ReplicatedStore, keyring: Keyring) {
    this.reader = decryptingReader(store, keyring);
    this.#store = store;
    this.#keyring = keyring;
  }

  get self(): VoterId {
    return this.#store.self;
  }

  get leadership(): Leadership {
    return this.#store.leadership;
  }

  get members(): readonly Member[] {
    return this.#store.members;
  }

  onLeadership(listener: (leadership: Leadership) => void): () => void {
    return this.#store.onLeadership(listener);
  }

  onMembers(listener: () => void): () => void {
    return this.#store.onMembers(listener);
  }

  readBarrier(signal?: AbortSignal): Promise<void> {
    return this.#store.readBarrier(signal);
  }

  findMajorityError(): NoMajorityError | undefined {
    return this.#store.findMajorityError();
  }

  transact(txn: Txn, signal?: AbortSignal): Promise<TxnResult> {
    const hasSecrets = txn.mutations.some(({ type, key }) => type === "put" && isConfidential(key));
    return hasSecrets ? this.#transactEncrypted(txn, signal) : this.#store.transact(txn, signal);
  }

  async #transactEncrypted(txn: Txn, signal: AbortSignal | undefined): Promise<TxnResult> {
    const key = await findKeyForWriting(this.#store, this.#keyring, signal);
    const mutations =
      key === undefined ? txn.mutations : txn.mutations.map((mutation) => encryptMutation(mutation, key));
    return this.#store.transact({ ...txn, mutations }, signal);
  }

  addMember(member: Omit<Member, "role">, signal?: AbortSignal): Promise<void> {
    return this.#store.addMember(member, signal);
  }

  removeMember(id: VoterId, signal?: AbortSignal): Promise<void> {
    return this.#store.removeMember(id, signal);
  }
}

/** Returns the fleet's current key. Throws if this voter lacks it, so that it never writes secrets in plain text. */
async function findKeyForWriting(
  store: Pick<ReplicatedStore, "reader" | "readBarrier">,
  keyring: Keyring,
  signal: AbortSignal | undefined,
): Promise<EncryptionKey | undefined> {
  let id = await readPrimaryKeyId(store.reader);
  if (id === undefined && keyring.newest === undefined) {
    // A voter that has just started may lag, so read the primary key again after a barrier.
    await store.readBarrier(signal);
    id = await readPrimaryKeyId(store.reader);
  }
  if (id === undefined) return keyring.newest;
  const key = keyring.find(id);
  if (key !== undefined) return key;
  throw new OperationalError(`this voter lacks the encryption key ${id}: copy encryption.keys from another voter`);
}

function encryptMutation(mutation: Mutation, key: EncryptionKey): Mutation {
  if (mutation.type !== "put" || !isConfidential(mutation.key)) return mutation;
  return { ...mutation, value: encryptValue(mutation.key, mutation.value, key) };
}

function decryptingReader(store: Pick<ReplicatedStore, "reader">, keyring: Keyring): StoreReader {
  const open = (key: StoreKey, value: string) => (isConfidential(key) ? decryptValue(key, value, keyring) : value);
  const openItem = (item: KeyValue): KeyValue => ({ ...item, value: open(item.key, item.value) });
  const openEvent = (event: StoreEvent): StoreEvent => ({
    ...event,
    value: open(event.key, event.value),
    ...(event.previous !== undefined && { previous: open(event.key, event.previous) }),
  });
  return {
    get revision() {
      return store.reader.revision;
    },
    get(key) {
      const reading = store.reader.get(key);
      return isConfidential(key) ? reading.then((found) => found && openItem(found)) : reading;
    },
    range(request) {
      const reading = store.reader.range(request);
      if (request.keysOnly === true || !mayContainConfidential(request.prefix)) return reading;
      return reading.then((found) => ({ ...found, items: found.items.map(openItem) }));
    },
    watch: (request) => {
      const batches = store.reader.watch(request);
      return mayContainConfidential(request.prefix) ? decryptBatches(batches, openEvent) : batches;
    },
  };
}

async function* decryptBatches(
  batches: ReturnType<(request: WatchRequest) => AsyncIterable<WatchBatch>>,
  open: (event: StoreEvent) => StoreEvent,
): AsyncGenerator<WatchBatch, void, undefined> {
  for await (const { revision, events } of batches) yield { revision, events: events.map(open) };
}
