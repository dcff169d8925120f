/** Reads the keys of the fleet's secrets from a voter's disk. */
import { Keyring, parseKeyring } from "#apiserver/encryption/keyring.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";

/** Returns an empty keyring if the file is missing. Throws `UsageError` if it is invalid. */
export async function openKeyring(directory: FleetDirectory): Promise<Keyring> {
  const text = await directory.readEncryptionKeys();
  const write = (next: string) => directory.writeEncryptionKeys(next);
  try {
    return new Keyring(text === undefined ? [] : parseKeyring(text), write);
  } catch (cause) {
    throw new UsageError(`${directory.path}/encryption.keys cannot be used: ${messageOf(cause)}`, { cause });
  }
}

/** Creates the fatal error for a missing encryption key. Without the key, boards would wait for Secrets forever. */
export function missingKeyError({ path }: FleetDirectory, keyId: string): UsageError {
  return new UsageError(
    `${path}/encryption.keys lacks the key ${keyId} that the fleet's secrets are encrypted with: ` +
      "copy the file from another voter's data directory, mode 0600, then start again",
  );
}
