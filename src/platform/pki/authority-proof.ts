import { createHmac } from "node:crypto";
import { certificateSha256 } from "./fingerprint.ts";

/** Computes the proof that a board with `secret` made this CA: HMAC-SHA256 of the CA's hash, in hex. */
export function authorityProof(secret: string, caPem: string): string {
  return createHmac("sha256", secret).update(certificateSha256(caPem)).digest("hex");
}
