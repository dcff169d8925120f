/**
 * Authenticates users by tokens from the fleet's OpenID Connect providers. The verifying code is loaded only if a
 * provider is configured.
 */
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { SignInReport } from "#protocol/operations-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import type { Extensions } from "../../extensions/extensions.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import { issuer as fleetIssuer } from "../token-claims.ts";
import type { Judgement } from "./judge-token.ts";
import type { Providers } from "./providers.ts";
import { settingsStoreKey } from "./settings-place.ts";

/** The longest token, equal to the size limit of request headers. */
const tokenLengthMax = 16 * 1024;
const logPauseMs = 60_000;

export interface ProviderTokensOptions {
  readonly store: Pick<ReplicatedStore, "reader" | "transact">;
  readonly objects: Pick<ObjectStore, "get">;
  /** The HTTPS client that calls the providers. */
  readonly extensions: Pick<Extensions, "call">;
  readonly clock: Clock;
  readonly log: Logger;
}

export class ProviderTokens {
  readonly #options: ProviderTokensOptions;
  #opened: { readonly revision: number; readonly providers: Promise<Providers> } | undefined;
  /** The time of the last logged refusal for each cause, so that invalid tokens cannot flood the log. */
  readonly #loggedMs = new Map<string, number>();

  constructor(options: ProviderTokensOptions) {
    this.#options = options;
  }

  /** Authenticates a token. Undefined if it is not a provider's, or is refused; the reason of a refusal is logged. */
  async read(token: string): Promise<Identity | undefined> {
    const issuer = readUnverifiedIssuer(token);
    if (issuer === undefined || issuer === fleetIssuer) return undefined;
    const judgement = await (await this.#loadProviders())?.verifyToken(token, issuer);
    if (judgement?.kind === "accepted") return judgement.identity;
    if (judgement !== undefined) this.#logRefusal(issuer, judgement);
    return undefined;
  }

  /** Reports the state of the providers and, if given, of a token. */
  async report(token: string | undefined): Promise<SignInReport> {
    const providers = await this.#loadProviders();
    const examined = (await providers?.reportStates()) ?? [];
    if (token === undefined) return { providers: examined };
    const issuer = readUnverifiedIssuer(token);
    if (issuer === undefined) return { providers: examined, token: { refusal: "it is no JSON Web Token" } };
    const judgement = await providers?.verifyToken(token, issuer);
    if (judgement?.kind !== "accepted") {
      return { providers: examined, token: { refusal: judgement?.why ?? "the fleet has no OpenID Connect provider" } };
    }
    const { user, groups } = judgement.identity;
    return { providers: examined, token: { user, groups: [...groups] } };
  }

  /** Loads the OIDC providers from the current settings; undefined if there are no settings. */
  async #loadProviders(): Promise<Providers | undefined> {
    const { objects } = this.#options;
    const settings = await objects.get(settingsStoreKey);
    if (settings === undefined) return undefined;
    if (this.#opened?.revision !== settings.modRevision) {
      const providers = Promise.all([import("./providers.ts"), import("./provider-settings.ts")]).then(
        ([{ Providers }, { settingsText }]) => Providers.open(settingsText(settings.object), this.#options),
      );
      this.#opened = { revision: settings.modRevision, providers };
    }
    return this.#opened.providers;
  }

  #logRefusal(issuer: string, { cause, why }: Judgement & { readonly kind: "refused" }): void {
    const { clock, log } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#loggedMs.get(cause) ?? Number.NEGATIVE_INFINITY) < logPauseMs) return;
    this.#loggedMs.set(cause, nowMs);
    log.warn("a token of an OpenID Connect provider was refused", { issuer: issuer.slice(0, 200), reason: why });
  }
}

/** Reads a token's issuer without verifying it; undefined if the token is not a JWT. */
function readUnverifiedIssuer(token: string): string | undefined {
  const [, payload, signature, ...more] = token.length > tokenLengthMax ? [] : token.split(".");
  if (payload === undefined || signature === undefined || more.length > 0) return undefined;
  try {
    const { iss }: { iss?: unknown } = JSON.parse(Buffer.from(payload, "base64url").toString()) ?? {};
    return typeof iss === "string" ? iss : undefined;
  } catch {
    return undefined;
  }
}
