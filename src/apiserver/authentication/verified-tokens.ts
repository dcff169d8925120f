/**
 * Remembers tokens with a verified signature: verification costs a small board milliseconds, and pods send the same
 * token again and again.
 */
import { createHash } from "node:crypto";
import { forgetOldest } from "#lib/forget-oldest.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { ServiceAccountKey } from "./service-account-key.ts";
import { isExpired, readSignedToken } from "./sign-token.ts";
import type { TokenClaims } from "./token-claims.ts";

const knownMax = lifetimes.voterCaches.tokensMax;
/** Marks a token whose bound object was deleted. UIDs are never reused, so the token stays invalid. */
const ended = "ended";

/** This voter's cache of verified tokens. A token that was dropped from the cache is verified again. */
export class VerifiedTokens {
  /** The cached claims by token hash, so that no token is kept in memory. The least recently used comes first. */
  readonly #known = new Map<string, TokenClaims | typeof ended>();
  #keyId: string | undefined;

  /** Returns the token's claims; undefined if its signature is wrong, it has expired, or it was marked invalid. */
  async read(token: string, key: ServiceAccountKey, nowMs: number): Promise<TokenClaims | undefined> {
    if (this.#keyId !== key.keyId) this.#known.clear();
    this.#keyId = key.keyId;
    const hash = hashOf(token);
    const known = this.#known.get(hash) ?? (await readSignedToken(token, key, nowMs));
    if (known === undefined) return undefined;
    if (known !== ended && isExpired(known, nowMs)) {
      this.#known.delete(hash);
      return undefined;
    }
    this.#cacheToken(hash, known);
    return known === ended ? undefined : known;
  }

  /** Marks the token as invalid on this voter, so that later requests need no read barrier. */
  invalidate(token: string): void {
    this.#cacheToken(hashOf(token), ended);
  }

  #cacheToken(hash: string, known: TokenClaims | typeof ended): void {
    this.#known.delete(hash);
    this.#known.set(hash, known);
    forgetOldest(this.#known, knownMax);
  }
}

function hashOf(token: string): string {
  return createHash("sha256").update(token).digest("base64");
}
