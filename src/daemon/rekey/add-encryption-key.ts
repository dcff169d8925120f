/** Adds a rekey's key for Secrets to a voter's keyring. This file is imported late, because only voters need it. */
import { createPrivateKey } from "node:crypto";
import { compactDecrypt } from "jose";
import { parseEncryptionKey } from "#apiserver/encryption/keyring.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { openKeyring } from "../voter/voter-keyring.ts";

/** `sealedKey` is the key, encrypted with the voter's public key. */
export async function addEncryptionKey(directory: FleetDirectory, sealedKey: string): Promise<void> {
  const { plaintext } = await compactDecrypt(sealedKey, createPrivateKey((await directory.readPki()).keyPem));
  const keyring = await openKeyring(directory);
  await keyring.add(parseEncryptionKey(Buffer.from(plaintext).toString()));
}
