/** The key that signs ServiceAccount tokens. It is kept in the store, so that all voters use the same key. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { calculateJwkThumbprint, exportJWK, type JWK } from "jose";
import { ApiError } from "#api/api-error.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { revision } from "#store/types.ts";

/** The store key of the signing key. It is outside `/registry/`, so no API request can reach it. */
export const serviceAccountKeyKey = "/bramble/service-account-key";

const retrySeconds = 1;

export interface ServiceAccountKey {
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
  /** The key ID in the header of signed tokens: the JWK thumbprint (RFC 7638). */
  readonly keyId: string;
  /** The public key, as `/openid/v1/jwks` serves it. */
  readonly jwk: JWK;
}

/** Returns a new private key as PEM. */
export function newServiceAccountKey(): string {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

/** Creates the signing key if the fleet has none. The leader calls this. Store errors propagate. */
export async function ensureServiceAccountKey(
  store: Pick<ReplicatedStore, "reader" | "readBarrier" | "transact">,
): Promise<void> {
  await store.readBarrier();
  if ((await store.reader.get(serviceAccountKeyKey)) !== undefined) return;
  const value = newServiceAccountKey();
  // A conflict means that another leader created a key, which works equally well.
  await store.transact({
    compares: [{ key: serviceAccountKeyKey, modRevision: revision(0) }],
    mutations: [{ type: "put", key: serviceAccountKeyKey, value }],
  });
}

/** Reads the current token signing key from the store, and caches its parsed form. */
export class ServiceAccountKeys {
  readonly #store: Pick<ReplicatedStore, "reader">;
  #known: { readonly pem: string; readonly key: ServiceAccountKey } | undefined;

  constructor(store: Pick<ReplicatedStore, "reader">) {
    this.#store = store;
  }

  /** Returns the token signing key. Throws `ApiError` (503) if the leader has not created it yet. */
  async current(): Promise<ServiceAccountKey> {
    const stored = await this.#store.reader.get(serviceAccountKeyKey);
    if (stored === undefined) {
      throw ApiError.serviceUnavailable("the key that signs tokens does not exist yet; try again", retrySeconds);
    }
    if (this.#known?.pem !== stored.value)
      this.#known = { pem: stored.value, key: await parseServiceAccountKey(stored.value) };
    return this.#known.key;
  }
}

export async function parseServiceAccountKey(pem: string): Promise<ServiceAccountKey> {
  const privateKey = createPrivateKey(pem);
  const publicKey = createPublicKey(privateKey);
  const jwk = await exportJWK(publicKey);
  const keyId = await calculateJwkThumbprint(jwk);
  return { privateKey, publicKey, keyId, jwk: { use: "sig", kid: keyId, alg: "ES256", ...jwk } };
}
