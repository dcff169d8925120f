/** The files of a key that signs releases. */
import * as fs from "node:fs";
import { stat } from "node:fs/promises";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { requireNewFile } from "#platform/host/new-file.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { generateKey, type PublicKey, parsePublicKey, parseSecretKey, type SecretKey } from "../board/minisign.ts";

const keyBytesMax = 4_096;

/** Generates a key pair into two new files, and returns its id. Throws `UsageError` first if a file exists. */
export async function writeNewKey(secretPath: string, publicPath: string): Promise<string> {
  for (const path of [secretPath, publicPath]) await requireNewFile(path);
  const { publicKey, publicFile, secretFile } = generateKey();
  await writeDurably(secretPath, secretFile);
  await writeDurably(publicPath, publicFile, 0o644);
  return publicKey.id;
}

/** Reads a secret key file. Throws `UsageError`, as `readPublicKey` does. */
export async function readSecretKey(path: string): Promise<SecretKey> {
  try {
    return parseSecretKey(await readKeyFile(path));
  } catch (cause) {
    throw new UsageError(`cannot sign with ${path}: ${messageOf(cause)}`, { cause });
  }
}

export async function readPublicKey(path: string): Promise<PublicKey> {
  try {
    return parsePublicKey(await readKeyFile(path));
  } catch (cause) {
    throw new UsageError(`cannot trust ${path}: ${messageOf(cause)}`, { cause });
  }
}

async function readKeyFile(path: string): Promise<string> {
  if ((await stat(path)).size > keyBytesMax) throw new UsageError("the file is too large to be a key");
  return textOfBytes(readUserFile(fs, path, keyBytesMax));
}
