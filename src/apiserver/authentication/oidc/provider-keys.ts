/** Caches the public keys of one OIDC provider: fetches them on first use, and refreshes them while in use. */
import { createLocalJWKSet, type JSONWebKeySet } from "jose";
import { z } from "zod";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { type Caller, DocumentError, fetchJson } from "./fetch-json.ts";
import type { Provider } from "./provider-schema.ts";
import { keySetSchema, type StoredKeys } from "./stored-keys.ts";

/** The refresh interval of keys. A withdrawn key is accepted at most this long, unless the provider is down. */
const renewAfterMs = lifetimes.providerKeys.renewMs;
/** The least time between fetches, so that tokens with unknown keys cannot flood the provider. */
const pauseMs = 10_000;

const discoverySchema = z.object({ issuer: z.string(), jwks_uri: z.url({ protocol: /^https$/ }) });

/** A function that finds the public key with which a token can be verified. */
export type KeyFinder = ReturnType<typeof createLocalJWKSet>;

export class ProviderKeys {
  readonly #provider: Provider;
  readonly #stored: StoredKeys;
  readonly #clock: Clock;
  readonly #caller: Caller;
  #keys: KeyFinder | undefined;
  /** The time of the last successful fetch, on the monotonic clock. */
  #fetchedMs: number | undefined;
  #triedMs: number | undefined;
  #fetching: Promise<void> | undefined;
  #failure: string | undefined;

  constructor(provider: Provider, stored: StoredKeys, caller: Caller, clock: Clock) {
    this.#provider = provider;
    this.#stored = stored;
    this.#caller = caller;
    this.#clock = clock;
  }

  /** Why the last attempt to fetch the keys failed; undefined after a success. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Returns the provider's keys; undefined if it has never been reached. */
  async current(): Promise<KeyFinder | undefined> {
    this.#keys ??= await this.#readStored();
    const ageMs = this.#clock.monotonicMs() - (this.#fetchedMs ?? Number.NEGATIVE_INFINITY);
    if (this.#keys !== undefined && ageMs < renewAfterMs) return this.#keys;
    const wasAway = this.#failure !== undefined;
    const fetching = this.#fetch();
    // While the provider is unreachable, requests use the old keys without waiting.
    if (this.#keys === undefined || !wasAway) await fetching;
    return this.#keys;
  }

  /** Fetches the keys again for a token with an unknown key, in case the provider has rotated them. */
  async refetchKeys(): Promise<KeyFinder | undefined> {
    await this.#fetch();
    return this.#keys;
  }

  /** Fetches the keys; never throws. Concurrent callers share one fetch. */
  async #fetch(): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#fetching === undefined) {
      if (this.#triedMs !== undefined && nowMs - this.#triedMs < pauseMs) return;
      this.#triedMs = nowMs;
      this.#fetching = this.#fetchOnce().finally(() => {
        this.#fetching = undefined;
      });
    }
    await this.#fetching;
  }

  async #fetchOnce(): Promise<void> {
    try {
      const keys = await fetchKeys(this.#caller, this.#provider, epochMs(this.#clock.now()));
      this.#keys = createLocalJWKSet(keys);
      this.#failure = undefined;
      this.#fetchedMs = this.#clock.monotonicMs();
      // Ignore a failed write (no leader): this voter has the keys in memory, and stores them after the next fetch.
      await this.#stored.write(this.#provider, keys).catch(() => {});
    } catch (thrown) {
      this.#failure = thrown instanceof Error ? thrown.message : String(thrown);
      // Another voter may have stored newer keys. This must not throw, because the fetch may have no awaiting caller.
      this.#keys = (await this.#readStored().catch(() => undefined)) ?? this.#keys;
    }
  }

  async #readStored(): Promise<KeyFinder | undefined> {
    const keys = await this.#stored.read(this.#provider);
    return keys && createLocalJWKSet(keys);
  }
}

/** Fetches the keys through discovery (OpenID Connect Discovery 1.0, section 4). Throws `DocumentError`. */
async function fetchKeys(caller: Caller, { issuer }: Provider, nowMs: number): Promise<JSONWebKeySet> {
  const { url, discoveryURL, certificateAuthority: ca } = issuer;
  const address = discoveryURL ?? `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
  const discovery = discoverySchema.safeParse(await fetchJson(caller, address, ca, nowMs));
  if (!discovery.success) {
    throw new DocumentError(
      `${address} has no issuer and jwks_uri: it is not the address of an OpenID Connect provider`,
    );
  }
  if (discovery.data.issuer !== url) {
    throw new DocumentError(
      `${address} names the issuer ${discovery.data.issuer}: set issuer.url to exactly this value`,
    );
  }
  const found = keySetSchema.safeParse(await fetchJson(caller, discovery.data.jwks_uri, ca, nowMs));
  if (!found.success) throw new DocumentError(`${discovery.data.jwks_uri} has no keys`);
  const keys = found.data.keys.filter(({ kty }) => kty !== "oct");
  return { keys: keys.toSorted((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1)) };
}
