/**
 * Encrypts data on a board's disk with AES-256-GCM, using a key derived from the board's private key. The nonce is
 * derived from the text, so an unchanged Secret gives the same bytes and need not be written again.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync } from "node:crypto";
import type { SecretCipher } from "./slice-record.ts";

const algorithm = "aes-256-gcm";
const nonceBytes = 12;
const tagBytes = 16;

/** Creates the cipher from the board's private key, which stays the same while the board is in its fleet. */
export function boardCipher(boardKeyPem: string): SecretCipher {
  const derived = (what: string) => Buffer.from(hkdfSync("sha256", boardKeyPem.trim(), "", `bramble ${what}`, 32));
  const encryptionKey = derived("slice encryption");
  const nonceKey = derived("slice nonce");
  return {
    encrypt(key, text) {
      const nonce = createHmac("sha256", nonceKey).update(`${key}\n${text}`).digest().subarray(0, nonceBytes);
      const cipher = createCipheriv(algorithm, encryptionKey, nonce).setAAD(Buffer.from(key));
      const ciphertext = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
      return Buffer.concat([nonce, cipher.getAuthTag(), ciphertext]).toString("base64");
    },
    decrypt(key, text) {
      const bytes = Buffer.from(text, "base64");
      try {
        const decipher = createDecipheriv(algorithm, encryptionKey, bytes.subarray(0, nonceBytes));
        decipher.setAAD(Buffer.from(key)).setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
        return decipher.update(bytes.subarray(nonceBytes + tagBytes), undefined, "utf8") + decipher.final("utf8");
      } catch {
        return undefined;
      }
    },
  };
}
