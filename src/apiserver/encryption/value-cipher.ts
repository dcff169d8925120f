/** Encrypts values with AES-256-GCM, as `encrypted:v1:<key id>:<base64 of nonce, tag and ciphertext>`. */

import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { OperationalError } from "#lib/errors.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { EncryptionKey, Keyring } from "./keyring.ts";

const algorithm = "aes-256-gcm";
const prefix = "encrypted:v1:";
const idLength = 8;
const nonceBytes = 12;
const tagBytes = 16;

/** Encrypts a value, bound to its store key: the ciphertext cannot be decrypted under another one. */
export function encryptValue(storeKey: string, value: string, { id, key }: EncryptionKey): string {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv(algorithm, Buffer.from(key, "base64"), nonce);
  cipher.setAAD(Buffer.from(storeKey));
  const ciphertext = Buffer.concat([cipher.update(value, "utf8"), cipher.final()]);
  return `${prefix}${id}:${Buffer.concat([nonce, cipher.getAuthTag(), ciphertext]).toString("base64")}`;
}

/** The ID of the key that encrypts the value; undefined for plain text. */
export function keyIdOf(value: string): string | undefined {
  return value.startsWith(prefix) ? value.slice(prefix.length, prefix.length + idLength) : undefined;
}

/** Decrypts a value; old plain-text values pass unchanged. Throws `OperationalError` if the key is missing. */
export function decryptValue(storeKey: string, value: string, keyring: Pick<Keyring, "find">): string {
  const id = keyIdOf(value);
  if (id === undefined) return value;
  const found = keyring.find(id);
  if (found === undefined) {
    throw new OperationalError(
      `this voter lacks the encryption key ${id}: copy encryption.keys from another voter's data directory, or stop bramble, run \`${resetKeepingData}\`, and join again`,
    );
  }
  const bytes = Buffer.from(value.slice(prefix.length + idLength + 1), "base64");
  const decipher = createDecipheriv(algorithm, Buffer.from(found.key, "base64"), bytes.subarray(0, nonceBytes));
  decipher.setAAD(Buffer.from(storeKey));
  decipher.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
  try {
    return decipher.update(bytes.subarray(nonceBytes + tagBytes), undefined, "utf8") + decipher.final("utf8");
  } catch (cause) {
    throw new OperationalError(`${storeKey} cannot be decrypted with key ${id}: its value was changed or moved`, {
      cause,
    });
  }
}
