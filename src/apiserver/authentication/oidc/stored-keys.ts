/**
 * Keeps the OIDC providers' public keys in the fleet's store, so that a voter that cannot reach a provider can still
 * verify tokens. Writes only when a provider has changed its keys.
 */
import { createHash } from "node:crypto";
import type { JSONWebKeySet } from "jose";
import { z } from "zod";
import type { ReplicatedStore } from "#replication/ports.ts";
import { revision } from "#store/types.ts";
import type { Provider } from "./provider-schema.ts";

/** The store key of the public keys. It is outside `/registry/`, so no API request can reach it. */
const storeKey = "/bramble/provider-keys";

export const keySetSchema = z.object({ keys: z.array(z.looseObject({ kty: z.string() })) });
const storedSchema = z.record(z.string(), keySetSchema);

export class StoredKeys {
  readonly #store: Pick<ReplicatedStore, "reader" | "transact">;
  /** Names of the providers whose keys are kept. */
  readonly #kept: ReadonlySet<string>;

  constructor(store: Pick<ReplicatedStore, "reader" | "transact">, providers: readonly Provider[]) {
    this.#store = store;
    this.#kept = new Set(providers.map(providerHash));
  }

  async read(provider: Provider): Promise<JSONWebKeySet | undefined> {
    return (await this.#readKeySets()).sets[providerHash(provider)];
  }

  /** Stores a provider's keys if they have changed. Store errors propagate. */
  async write(provider: Provider, keys: JSONWebKeySet): Promise<void> {
    const { sets, modRevision } = await this.#readKeySets();
    const name = providerHash(provider);
    if (JSON.stringify(sets[name]) === JSON.stringify(keys)) return;
    const others = Object.entries(sets).filter(([other]) => other !== name && this.#kept.has(other));
    const value = JSON.stringify(Object.fromEntries([...others, [name, keys]]));
    // Ignore a conflict with another voter's write: this voter tries again when it next fetches the keys.
    await this.#store.transact({
      compares: [{ key: storeKey, modRevision }],
      mutations: [{ type: "put", key: storeKey, value }],
    });
  }

  async #readKeySets() {
    const found = await this.#store.reader.get(storeKey);
    const sets = found === undefined ? {} : storedSchema.parse(JSON.parse(found.value));
    return { sets, modRevision: found?.modRevision ?? revision(0) };
  }
}

/** Hashes the issuer, discovery URL and CA, so that stored keys are not used after one of these changes. */
function providerHash({ issuer: { url, discoveryURL = "", certificateAuthority = "" } }: Provider): string {
  return createHash("sha256")
    .update(JSON.stringify([url, discoveryURL, certificateAuthority]))
    .digest("base64url");
}
