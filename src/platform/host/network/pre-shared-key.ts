import { pbkdf2Sync } from "node:crypto";

/** Derives the WPA2 key (IEEE 802.11, annex J.4), so that the password itself is not stored. A key in hex stays as it is. */
export function preSharedKey(network: string, password: string): string {
  if (/^[\da-f]{64}$/i.test(password)) return password.toLowerCase();
  return pbkdf2Sync(password, network, 4096, 32, "sha1").toString("hex");
}
