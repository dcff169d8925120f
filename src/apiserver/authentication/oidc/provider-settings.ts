/** The fleet's OpenID Connect providers: an `AuthenticationConfiguration` of Kubernetes in a ConfigMap. */
import { X509Certificate } from "node:crypto";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { parseBody } from "#api/parse-object.ts";
import { type Cause, duplicate, forbidden, invalid, required } from "#api/validation/cause.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import { issuer as fleetIssuer } from "../token-claims.ts";
import {
  type AuthenticationConfiguration,
  type ClaimMapping,
  configurationSchema,
  type Provider,
} from "./provider-schema.ts";
import { settingsKey } from "./settings-place.ts";

const field = `data.${settingsKey}`;

export type ProviderSettings =
  | { readonly ok: true; readonly providers: readonly Provider[] }
  | { readonly ok: false; readonly causes: readonly Cause[] };

/** Returns the settings text from the ConfigMap; undefined if the key is missing. */
export function settingsText(object: ApiObject): string | undefined {
  const data = "data" in object && isPlainObject(object.data) ? object.data : {};
  const text = data[settingsKey];
  return typeof text === "string" ? text : undefined;
}

export async function parseProviderSettings(text: string | undefined): Promise<ProviderSettings> {
  if (text === undefined) return invalidSettings(required(field, "an AuthenticationConfiguration in YAML"));
  let body: unknown;
  try {
    const [document, another] = parseYaml(text);
    if (document === undefined) return invalidSettings(required(field, "an AuthenticationConfiguration in YAML"));
    if (another !== undefined) return invalidSettings(forbidden(field, "must be a single YAML document"));
    body = yamlValue(document);
  } catch (thrown) {
    if (!(thrown instanceof UnreadableTextError)) throw thrown;
    return invalidSettings(invalid(field, "…", `is no YAML: ${thrown.message}`));
  }
  const parsed = parseBody(configurationSchema, body);
  if (!parsed.ok)
    return invalidSettings(...parsed.causes.map((cause) => ({ ...cause, field: `${field}: ${cause.field}` })));
  const { jwt } = parsed.value;
  const faults = [...validateSettings(parsed.value), ...(await validateExpressions(jwt))];
  const causes = faults.map((cause) => ({ ...cause, field: `${field}: ${cause.field}` }));
  return causes.length > 0 ? invalidSettings(...causes) : { ok: true, providers: jwt };
}

async function validateExpressions(providers: readonly Provider[]): Promise<readonly Cause[]> {
  if (!/"(?:valueE|e)xpression":/.test(JSON.stringify(providers))) return [];
  const { expressionCauses } = await import("./claim-expressions.ts");
  return providers.flatMap((provider, index) => expressionCauses(provider, `jwt[${index}]`));
}

function invalidSettings(...causes: readonly Cause[]): ProviderSettings {
  return { ok: false, causes };
}

function* validateSettings({ jwt, anonymous }: AuthenticationConfiguration): Generator<Cause> {
  if (anonymous !== undefined)
    yield forbidden("anonymous", "cannot be changed: anonymous users read health paths only");
  const urls = new Set<string>();
  for (const [index, provider] of jwt.entries()) {
    const at = `jwt[${index}]`;
    yield* validateIssuer(provider.issuer, `${at}.issuer`);
    if (urls.has(provider.issuer.url)) yield duplicate(`${at}.issuer.url`, provider.issuer.url);
    urls.add(provider.issuer.url);
    yield* validateMappings(provider, at);
  }
}

function* validateIssuer(issuer: Provider["issuer"], at: string): Generator<Cause> {
  const { url, discoveryURL, audiences, audienceMatchPolicy, certificateAuthority } = issuer;
  yield* validateUrl(url, `${at}.url`);
  if (url === fleetIssuer) yield invalid(`${at}.url`, url, "is the issuer of the fleet's own tokens");
  if (discoveryURL !== undefined) yield* validateUrl(discoveryURL, `${at}.discoveryURL`);
  if (audiences.length > 1 && audienceMatchPolicy === undefined) {
    yield required(`${at}.audienceMatchPolicy`, "must be MatchAny for multiple audiences");
  }
  if (certificateAuthority !== undefined && !isCertificate(certificateAuthority)) {
    yield invalid(`${at}.certificateAuthority`, "…", "must be certificates in PEM");
  }
}

function* validateUrl(text: string, at: string): Generator<Cause> {
  const url = URL.parse(text);
  if (url === null) yield invalid(at, text, "must be a URL");
  else if (url.protocol !== "https:") yield invalid(at, text, "URL scheme must be https");
  else if (url.username !== "" || url.password !== "")
    yield invalid(at, "…", "URL must not contain a username or password");
  else if (/[?#]/.test(text)) yield invalid(at, text, "URL must not contain a query or a fragment");
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

function* validateMappings(provider: Provider, at: string): Generator<Cause> {
  const { claimMappings, claimValidationRules } = provider;
  const { username, groups, uid, extra } = claimMappings;
  const mappings = `${at}.claimMappings`;
  yield* validatePrefixedClaim(username, `${mappings}.username`);
  if (groups !== undefined) yield* validatePrefixedClaim(groups, `${mappings}.groups`);
  if (uid !== undefined) yield* validateClaim(uid, `${mappings}.uid`);
  for (const [index, { key }] of extra.entries()) {
    const place = `${mappings}.extra[${index}].key`;
    if (!/^[^/A-Z]+\/[^A-Z]+$/.test(key)) yield invalid(place, key, "must be a domain and a path in lower case");
    else if (/(^|\.)(k8s|kubernetes)\.io\//.test(key))
      yield invalid(place, key, "k8s.io and kubernetes.io are reserved");
  }
  for (const [index, rule] of claimValidationRules.entries()) {
    yield* validateClaim(rule, `${at}.claimValidationRules[${index}]`);
  }
  const conditions = [username, ...claimValidationRules].map(({ expression }) => expression);
  const verifying = [...conditions, ...extra.map(({ valueExpression }) => valueExpression)];
  const readsEmail = /\bclaims\.email\b/.test(username.expression ?? "");
  if (readsEmail && !verifying.some((text) => /\bclaims\.\??email_verified\b/.test(text ?? ""))) {
    const detail = "claims.email_verified must be used as well, here or in claimValidationRules[*].expression";
    yield invalid(`${mappings}.username.expression`, username.expression, detail);
  }
}

function* validateClaim(
  { claim = "", expression: text }: Pick<ClaimMapping, "claim" | "expression">,
  at: string,
): Generator<Cause> {
  if (claim === "" && text === undefined) yield required(at, "claim or expression is required");
  if (claim !== "" && text !== undefined) yield invalid(at, "…", "claim and expression can't both be set");
}

function* validatePrefixedClaim(mapping: ClaimMapping, at: string): Generator<Cause> {
  yield* validateClaim(mapping, at);
  const { claim, prefix, expression: text } = mapping;
  if (text !== undefined && prefix !== undefined)
    yield forbidden(`${at}.prefix`, "prefix can't be set with expression");
  if (claim !== undefined && prefix === undefined) {
    yield required(
      `${at}.prefix`,
      "prefix is required when claim is set. It can be set to an empty string to disable prefixing",
    );
  }
  if (prefix?.startsWith("system:")) {
    yield invalid(`${at}.prefix`, prefix, "must not begin with system:, which is for Kubernetes' own users and groups");
  }
}
