/** Issues and verifies ServiceAccount tokens on every voter, even without a leader. */
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { NoLeaderError } from "#replication/ports.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { DeadlineError } from "../storage/with-deadline.ts";
import type { ServiceAccountKeys } from "./service-account-key.ts";
import { signToken } from "./sign-token.ts";
import { issuer, type TokenClaims } from "./token-claims.ts";
import { resolveTokenUser } from "./token-subject.ts";
import { VerifiedTokens } from "./verified-tokens.ts";

/** A token's user, and the requested audiences for which it is valid. */
export interface TokenReviewResult {
  readonly identity: Identity;
  readonly audiences: readonly string[];
}

/** Longer tokens are refused without a signature check; the fleet never issues any so long. */
const tokenLengthMax = 8 * 1024;

export interface ServiceAccountTokensOptions {
  readonly objects: ObjectStore;
  readonly keys: ServiceAccountKeys;
  readonly clock: Clock;
}

export class ServiceAccountTokens {
  readonly #objects: ObjectStore;
  readonly #keys: ServiceAccountKeys;
  readonly #clock: Clock;
  readonly #verified = new VerifiedTokens();

  constructor({ objects, keys, clock }: ServiceAccountTokensOptions) {
    this.#objects = objects;
    this.#keys = keys;
    this.#clock = clock;
  }

  /** Signs a new token. Throws `ApiError` (503) if the fleet has no signing key yet. */
  async issue(claims: TokenClaims): Promise<string> {
    return signToken(claims, await this.#keys.current(), epochMs(this.#clock.now()));
  }

  /** Verifies a token; undefined if it is invalid, expired by this voter's clock, or for none of `audiences`. */
  async read(token: string, audiences: readonly string[] = [issuer]): Promise<TokenReviewResult | undefined> {
    if (token.length > tokenLengthMax) return undefined;
    const claims = await this.#verified.read(token, await this.#keys.current(), epochMs(this.#clock.now()));
    if (claims === undefined) return undefined;
    const accepted = claims.aud.filter((audience) => audiences.includes(audience));
    if (accepted.length === 0) return undefined;
    const identity = await this.#findTokenUser(token, claims);
    return identity === undefined ? undefined : { identity, audiences: accepted };
  }

  /** Whether a token that was accepted earlier has lost its account, its bound object or its key. Expiry is ignored. */
  async isRevoked(token: string): Promise<boolean> {
    const claims = await this.#verified.read(token, await this.#keys.current(), 0);
    return (
      claims === undefined || (await resolveTokenUser(claims, this.#objects, epochMs(this.#clock.now()))) === undefined
    );
  }

  /** Finds the token's user. This voter may lag, so a missing object is read again after a barrier, if possible. */
  async #findTokenUser(token: string, claims: TokenClaims): Promise<Identity | undefined> {
    const known = await resolveTokenUser(claims, this.#objects, epochMs(this.#clock.now()));
    if (known !== undefined) return known;
    try {
      await this.#objects.barrier(undefined);
    } catch (thrown) {
      if (thrown instanceof NoLeaderError || thrown instanceof DeadlineError) return undefined;
      throw thrown;
    }
    const found = await resolveTokenUser(claims, this.#objects, epochMs(this.#clock.now()));
    if (found === undefined) this.#verified.invalidate(token);
    return found;
  }
}
