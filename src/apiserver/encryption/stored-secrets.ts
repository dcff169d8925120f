/** Reads and writes the Secrets of a state that no API server has opened yet. */
import type { Secret } from "#api/kinds/secret.ts";
import type { KeyValue, Mutation, StoreReader } from "#store/types.ts";
import { decodeObject, encodeObject } from "../storage/object-codec.ts";
import type { EncryptionKey } from "./keyring.ts";
import { readPrimaryKeyId } from "./primary-key.ts";
import { decryptValue, encryptValue } from "./value-cipher.ts";

export interface StoredSecrets {
  decode(key: string, stored: Pick<KeyValue, "value" | "modRevision">): Secret;
  put(key: string, secret: Secret): Mutation;
}

export async function openStoredSecrets(reader: StoreReader, keys: readonly EncryptionKey[]): Promise<StoredSecrets> {
  const find = (id: string | undefined) => keys.find((each) => each.id === id);
  const primary = find(await readPrimaryKeyId(reader));
  return {
    decode: (key, { value, modRevision }) => decodeObject(decryptValue(key, value, { find }), modRevision) as Secret,
    put(key, secret) {
      const text = encodeObject(secret);
      return { type: "put", key, value: primary === undefined ? text : encryptValue(key, text, primary) };
    },
  };
}
