/** The OIDC providers of one version of the settings, with their keys. */
import { causesText } from "#api/validation/cause.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { SignInReport } from "#protocol/operations-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { areAdmitted } from "./admitted-settings.ts";
import type { Caller } from "./fetch-json.ts";
import { type Judgement, verifyProviderToken } from "./judge-token.ts";
import { ProviderKeys } from "./provider-keys.ts";
import type { Provider } from "./provider-schema.ts";
import { parseProviderSettings } from "./provider-settings.ts";
import { settingsName, settingsNamespace } from "./settings-place.ts";
import { StoredKeys } from "./stored-keys.ts";

const settings = `the ConfigMap ${settingsNamespace}/${settingsName}`;

interface ProviderContext {
  readonly store: Pick<ReplicatedStore, "reader" | "transact">;
  /** The HTTPS client that calls the providers. */
  readonly extensions: Caller;
  readonly clock: Clock;
}

export class Providers {
  readonly #clock: Clock;
  readonly #byIssuer = new Map<string, { readonly provider: Provider; readonly keys: ProviderKeys }>();
  /** Finds out why the settings cannot be used; undefined once they can. */
  #findFault: (() => Promise<string | undefined>) | undefined;

  private constructor(
    providers: readonly Provider[],
    stored: StoredKeys,
    findFault: () => Promise<string | undefined>,
    { extensions, clock }: ProviderContext,
  ) {
    this.#clock = clock;
    this.#findFault = findFault;
    for (const provider of providers) {
      this.#byIssuer.set(provider.issuer.url, {
        provider,
        keys: new ProviderKeys(provider, stored, extensions, clock),
      });
    }
  }

  static async open(text: string | undefined, context: ProviderContext): Promise<Providers> {
    const parsed = await parseProviderSettings(text);
    const providers = parsed.ok ? parsed.providers : [];
    const stored = new StoredKeys(context.store, providers);
    const findFault = async () =>
      parsed.ok ? findAuthorProblem(text, providers, stored, context) : `is invalid: ${causesText(parsed.causes)}`;
    return new Providers(providers, stored, findFault, context);
  }

  /** Finds why the settings are unusable. Rechecks until they work: this voter may lag, or another may store keys. */
  async #findSettingsProblem(): Promise<string | undefined> {
    const fault = await this.#findFault?.();
    if (fault !== undefined) return `${settings} ${fault}`;
    this.#findFault = undefined;
    return undefined;
  }

  /** Reports each provider's state. Fetches its keys first, unless they were fetched a moment ago. */
  async reportStates(): Promise<SignInReport["providers"]> {
    const faultOfSettings = await this.#findSettingsProblem();
    return Promise.all(
      Array.from(this.#byIssuer.values(), async ({ provider: { issuer }, keys }) => {
        if (faultOfSettings === undefined) await keys.refetchKeys();
        const fault = faultOfSettings ?? keys.failure;
        return { issuer: issuer.url, audiences: issuer.audiences, ...(fault !== undefined && { fault }) };
      }),
    );
  }

  /** Verifies a token; `issuer` is its unverified `iss` claim. */
  async verifyToken(token: string, issuer: string): Promise<Judgement> {
    const fault = await this.#findSettingsProblem();
    if (fault !== undefined) return { kind: "refused", cause: "settings", why: fault };
    const found = this.#byIssuer.get(issuer);
    if (found !== undefined) return verifyProviderToken(token, found.provider, found.keys, epochMs(this.#clock.now()));
    const known = [...this.#byIssuer.keys()].join(", ") || "no issuer";
    return { kind: "refused", cause: "unknown issuer", why: `${settings} names ${known}, not its issuer` };
  }
}

/**
 * Returns a problem if the rights of the settings' author were never checked. Stored provider keys count as proof of
 * that check, because only admitted settings get any.
 */
async function findAuthorProblem(
  text: string | undefined,
  providers: readonly Provider[],
  stored: StoredKeys,
  { store }: ProviderContext,
): Promise<string | undefined> {
  if (await areAdmitted(store, text)) return undefined;
  for (const provider of providers) if ((await stored.read(provider)) !== undefined) return undefined;
  return "has no effect: it was stored without a record that its author was allowed to. Delete it and create it again";
}
