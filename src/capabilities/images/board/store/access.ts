/**
 * A board may get a private blob only if its pod has the credentials with which the blob was pulled. The asking board
 * proves this without revealing the credentials, and its proof is valid only from its own address.
 */
import { createHmac, pbkdf2 } from "node:crypto";
import type { RegistryCredential } from "#agent/ports/images.ts";

/** PBKDF2 iterations, which make it slow to guess a password from a proof. */
const rounds = 50_000;

export function deriveAccessKey({ username, password }: RegistryCredential, registry: string): Promise<string> {
  return new Promise((resolve, reject) =>
    pbkdf2(`${username}:${password}`, registry, rounds, 32, "sha256", (error, key) =>
      error === null ? resolve(key.toString("hex")) : reject(error),
    ),
  );
}

export function computeAccessProof(key: string, board: string, digest: string): string {
  return createHmac("sha256", key).update(`${board} ${digest}`).digest("hex");
}
