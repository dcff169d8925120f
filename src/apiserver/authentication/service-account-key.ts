/** The fleet's key that signs the tokens of ServiceAccounts: in the store, so that every voter signs and checks alike. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { calculateJwkThumbprint, exportJWK, type JWK } from "jose";
import { ApiError } from "../../api/api-error.ts";
import type { ReplicatedStore } from "../../replication/ports.ts";
import { revision } from "../../store/types.ts";

/** Outside `/registry/`, so no API request reaches it. */
export const serviceAccountKeyKey = "/bramble/service-account-key";

const retrySeconds = 1;

export interface ServiceAccountKey {
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
  /** Names the key in the tokens that it has signed (RFC 7638). */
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

/** Reads the key as it is in the store now. */
export class ServiceAccountKeys {
  readonly #store: Pick<ReplicatedStore, "reader">;
  #known: { readonly pem: string; readonly key: ServiceAccountKey } | undefined;

  constructor(store: Pick<ReplicatedStore, "reader">) {
    this.#store = store;
  }

  /** Throws `ApiError` (503) where the fleet has none yet. */
  async current(): Promise<ServiceAccountKey> {
    const stored = await this.#store.reader.get(serviceAccountKeyKey);
    if (stored === undefined) {
      throw ApiError.serviceUnavailable("the key that signs tokens does not exist yet; try again", retrySeconds);
    }
    if (this.#known?.pem !== stored.value)
      this.#known = { pem: stored.value, key: await openServiceAccountKey(stored.value) };
    return this.#known.key;
  }
}

export async function openServiceAccountKey(pem: string): Promise<ServiceAccountKey> {
  const privateKey = createPrivateKey(pem);
  const publicKey = createPublicKey(privateKey);
  const jwk = await exportJWK(publicKey);
  const keyId = await calculateJwkThumbprint(jwk);
  return { privateKey, publicKey, keyId, jwk: { use: "sig", kid: keyId, alg: "ES256", ...jwk } };
}
