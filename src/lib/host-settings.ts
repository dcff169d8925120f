/** The forms of settings that both a card's first boot and the fleet give a board. */
import { utf8Length } from "./utf8-length.ts";

/** A line of a `.pub` file. It has no options, which could name a command. */
export const sshKeyPattern = /^(ssh-(ed25519|rsa)|ecdsa-sha2-nistp\d+|sk-[\w@.-]+) [A-Za-z0-9+/=]+( [^\n]*)?$/;

export function isSsid(name: string): boolean {
  return utf8Length(name) >= 1 && utf8Length(name) <= 32;
}

/** A passphrase of WPA2, or its key in hexadecimal. */
export function isWifiPassword(password: string): boolean {
  const bytes = utf8Length(password);
  return (bytes >= 8 && bytes <= 63) || /^[\da-f]{64}$/i.test(password);
}
