/** Keeps the owner's key beside their kubeconfigs, which give the same power over a fleet. */
import { existsSync } from "node:fs";
import { link, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { kubeDirectory } from "#platform/host/clients/saved-kubeconfigs.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { formatPublicFile, generateKey, type SecretKey } from "../board/minisign.ts";
import type { OwnerKey } from "../contract/owner-key.ts";
import { readPublicKey, readSecretKey } from "./key-files.ts";

export function ownerKeyPath(): string {
  return join(kubeDirectory(), "bramble.key");
}

/** Throws `UsageError` if the key is missing or damaged. */
export async function readOwnerKey(): Promise<SecretKey> {
  if (existsSync(ownerKeyPath())) return readSecretKey(ownerKeyPath());
  throw new UsageError(
    `there is no ${ownerKeyPath()} to sign the upgrade with: copy it from the laptop that made the fleet, or make the fleet trust a new one with \`bramble upgrade trust\``,
  );
}

export async function findOwnerKey(): Promise<OwnerKey | undefined> {
  const secretPath = ownerKeyPath();
  if (!existsSync(secretPath)) return undefined;
  return { text: (await readSecretKey(secretPath)).publicKey.text, secretPath };
}

export async function ensureOwnerKey(): Promise<OwnerKey> {
  const secretPath = ownerKeyPath();
  if (!existsSync(secretPath)) await createKey(secretPath).catch(explainUnwritable(secretPath));
  const { publicKey } = await readSecretKey(secretPath);
  const publicPath = secretPath.replace(/key$/, "pub");
  // After an interrupted run, or beside a copied secret key, this file is missing or is that of an earlier key.
  if ((await readPublicKey(publicPath).catch(() => undefined))?.text !== publicKey.text)
    await writeDurably(publicPath, formatPublicFile(publicKey), 0o644).catch(explainUnwritable(publicPath));
  return { text: publicKey.text, secretPath };
}

/** A link appears whole, and never replaces the key that another command has just made. */
async function createKey(secretPath: string): Promise<void> {
  const draft = `${secretPath}.${randomHex(4)}`;
  await mkdir(kubeDirectory(), { recursive: true, mode: 0o700 });
  await writeDurably(draft, generateKey().secretFile);
  try {
    await link(draft, secretPath);
  } catch (thrown) {
    if (!hasErrorCode(thrown, "EEXIST")) throw thrown;
  } finally {
    await rm(draft);
  }
}

function explainUnwritable(path: string): (cause: unknown) => never {
  return (cause) => {
    throw new UsageError(`${path} cannot be written (${messageOf(cause)}): make its folder writable`, { cause });
  };
}
