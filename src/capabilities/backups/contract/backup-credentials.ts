/** Reads the credentials of a repository from the keys of a Secret, or from files. */
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { BackupError, credentialKeys, type Repository } from "./backup-jobs.ts";

export type CredentialKey = (typeof credentialKeys)[number];

/** The keys without which a repository of this address cannot be opened. */
export function neededCredentials(address: string): readonly CredentialKey[] {
  if (address.startsWith("sftp:")) return ["password", "ssh-privatekey", "known_hosts"];
  return address.startsWith("s3:") ? ["password", "access-key-id", "secret-access-key"] : ["password"];
}

/**
 * Reads the credentials: decodes each text and trims white space, as restic does for a password file. `nameOf` names a
 * key's source in error messages. Throws `BackupError`.
 */
export function readCredentials(
  address: string,
  bytesOf: (key: CredentialKey) => Uint8Array | undefined,
  nameOf: (key: CredentialKey) => string,
): Repository["credentials"] {
  const credentials: Repository["credentials"] = {};
  for (const key of credentialKeys) {
    const text = decodeCredential(bytesOf(key) ?? new Uint8Array());
    if (text === undefined || text.includes("\0"))
      throw new BackupError("CredentialsMissing", `${nameOf(key)} is not valid text: save it as UTF-8`);
    if (text !== "") credentials[key] = text;
    else if (neededCredentials(address).includes(key))
      throw new BackupError("CredentialsMissing", `${nameOf(key)} is missing or empty: add it`);
  }
  return credentials;
}

function decodeCredential(bytes: Uint8Array): string | undefined {
  try {
    return textOfBytes(bytes).replaceAll(/\r\n?/g, "\n").trim();
  } catch {
    return undefined;
  }
}
