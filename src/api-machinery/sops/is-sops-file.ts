/** Recognizes files that SOPS has encrypted, without loading the code that decrypts them. */

const encryptedValue = /ENC\[AES256_GCM,data:[\w+/=]*,iv:[\w+/=]{44},/;
/** Finds the metadata of a file whose encrypted values are all damaged. */
const metadata = /^sops_lastmodified=|^sops:\s*\n(?: .*\r?\n)*? +lastmodified:/m;

/** Whether the file has SOPS's ciphertext or metadata. Dropping zero bytes makes this work for UTF-16, too. */
export function isSopsFile(bytes: Uint8Array): boolean {
  const text = new TextDecoder().decode(bytes).replaceAll("\0", "");
  return encryptedValue.test(text) || metadata.test(text);
}
