import { createHmac } from "node:crypto";
import { certificateSha256 } from "./fingerprint.ts";

/** Shows that a CA was made by a board that had `secret`: HMAC-SHA256 of the CA's hash, in hex. */
export function authorityProof(secret: string, caPem: string): string {
  return createHmac("sha256", secret).update(certificateSha256(caPem)).digest("hex");
}
