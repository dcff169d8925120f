/** Verifies an OIDC token and maps it to a user. */
import { errors, type JWTPayload, type JWTVerifyOptions, jwtVerify } from "jose";
import type { Identity } from "#api/exchange.ts";
import { messageOf } from "#lib/errors.ts";
import { authenticatedGroup } from "../well-known-groups.ts";
import type { KeyFinder, ProviderKeys } from "./provider-keys.ts";
import type { Provider } from "./provider-schema.ts";

export type Judgement =
  | { readonly kind: "accepted"; readonly identity: Identity }
  /** A refused token. `why` is the message for the user; `cause` is a fixed key that groups similar refusals. */
  | { readonly kind: "refused"; readonly cause: string; readonly why: string };

/** The token's claims violate the OIDC settings; the message names the claim. */
class RuleError extends Error {
  override readonly name = "RuleError";
}

type Mapping = Pick<Provider["claimMappings"]["username"], "claim" | "expression">;

/** The signature algorithms that Kubernetes accepts. Symmetric ones would need a secret in the settings. */
const algorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];
/** The allowed clock skew. */
const toleranceSeconds = 60;

/** Verifies a token and returns its user or the reason for refusal. `nowMs` is this board's time. */
export async function verifyProviderToken(
  token: string,
  provider: Provider,
  keys: ProviderKeys,
  nowMs: number,
): Promise<Judgement> {
  const { url, audiences } = provider.issuer;
  const options: JWTVerifyOptions = {
    algorithms,
    issuer: url,
    audience: audiences,
    currentDate: new Date(nowMs),
    clockTolerance: toleranceSeconds,
    requiredClaims: ["exp"],
  };
  const known = await keys.current();
  if (known === undefined) {
    return buildRefusal("no keys", `the keys of ${url} could not be fetched: ${keys.failure ?? "no answer yet"}`);
  }
  try {
    const claims = await verifyWithKeys(token, known, options).catch(async (thrown: unknown) => {
      if (!isUnknownKeyError(thrown)) throw thrown;
      const renewed = await keys.refetchKeys();
      if (renewed === undefined || renewed === known) throw thrown;
      return verifyWithKeys(token, renewed, options);
    });
    return { kind: "accepted", identity: await mapClaimsToUser(claims, provider, nowMs) };
  } catch (thrown) {
    if (thrown instanceof RuleError) return buildRefusal("rules", thrown.message);
    if (!(thrown instanceof errors.JOSEError)) throw thrown;
    const away = keys.failure === undefined ? "" : `. Its keys could not be renewed: ${keys.failure}`;
    return isUnknownKeyError(thrown)
      ? buildRefusal("unknown key", `no current key of ${url} has signed it${away}`)
      : buildRefusal(thrown.code, explainTokenError(thrown, provider, nowMs));
  }
}

async function verifyWithKeys(token: string, keys: KeyFinder, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (thrown) {
    if (!(thrown instanceof errors.JWKSMultipleMatchingKeys)) throw thrown;
    // Several keys match, because the token has no key ID, so try each of them.
    for await (const key of thrown) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (refusal) {
        if (!(refusal instanceof errors.JWSSignatureVerificationFailed)) throw refusal;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

function isUnknownKeyError(thrown: unknown): boolean {
  return thrown instanceof errors.JWKSNoMatchingKey || thrown instanceof errors.JWSSignatureVerificationFailed;
}

function buildRefusal(cause: string, why: string): Judgement {
  return { kind: "refused", cause, why };
}

function explainTokenError(error: errors.JOSEError, { issuer: { audiences } }: Provider, nowMs: number): string {
  if (error instanceof errors.JWTExpired) {
    return `it expired at ${timeText(error.payload.exp)}, and this board's clock shows ${timeText(nowMs / 1000)}: sign in again`;
  }
  if (!(error instanceof errors.JWTClaimValidationFailed)) return `it is malformed: ${error.message}`;
  const { claim, payload } = error;
  if (claim === "aud") {
    const wanted = audiences.join(" or ");
    return `it is for the audience ${formatClaim(payload.aud)}, not for ${wanted}: correct the client, or add its id to issuer.audiences`;
  }
  if (claim === "nbf") return describeNotYetValid(payload.nbf, nowMs);
  return `its claim ${claim} is missing or wrong: ${error.message}`;
}

function describeNotYetValid(seconds: number | undefined, nowMs: number): string {
  return `it is not valid before ${timeText(seconds)}, and this board's clock shows ${timeText(nowMs / 1000)}: set the clock`;
}

/** The value of a claim, or of an expression on all of them. Throws `RuleError`. */
async function readMappedClaim(claims: JWTPayload, mapping: Mapping | undefined): Promise<unknown> {
  return mapping?.expression === undefined
    ? claims[mapping?.claim ?? ""]
    : evaluateRule(mapping.expression, "claims", claims);
}

async function evaluateRule(text: string, subject: "claims" | "user", value: unknown): Promise<unknown> {
  const { evaluate } = await import("./claim-expressions.ts");
  try {
    return evaluate(text, subject, value);
  } catch (thrown) {
    throw new RuleError(`the expression ${text} failed: ${messageOf(thrown)}`, { cause: thrown });
  }
}

/** Maps the claims to a user. Throws `RuleError` if the settings do not allow them. */
async function mapClaimsToUser(claims: JWTPayload, provider: Provider, nowMs: number): Promise<Identity> {
  const { username, groups, uid, extra } = provider.claimMappings;
  // Refuse tokens issued in the future: this board's clock may be in 1970, and would then accept expired ones.
  if (typeof claims.iat === "number" && claims.iat - toleranceSeconds > nowMs / 1000) {
    throw new RuleError(describeNotYetValid(claims.iat, nowMs));
  }
  for (const rule of provider.claimValidationRules) await requireClaim(claims, rule);
  const name = await readMappedClaim(claims, username);
  if (typeof name !== "string" || name === "") {
    throw new RuleError(`its ${describeMapping(username)}, which names the user, is ${formatClaim(name)}`);
  }
  if (username.claim === "email" && (claims["email_verified"] ?? true) !== true) {
    throw new RuleError(`the provider has not verified the address ${formatClaim(name)} (claim email_verified)`);
  }
  const found = await readMappedClaim(claims, groups);
  const names = toNameList(found);
  if (names === undefined) {
    throw new RuleError(
      `its ${describeMapping(groups)}, which names the groups, is ${formatClaim(found)}, not a list of names`,
    );
  }
  const user = `${username.prefix ?? ""}${name}`;
  const prefixed = names.map((group) => `${groups?.prefix ?? ""}${group}`);
  const reserved = [user, ...prefixed].find((given) => given.startsWith("system:"));
  if (reserved !== undefined) {
    throw new RuleError(`it names ${formatClaim(reserved)}, and system: is for Kubernetes' own users and groups`);
  }
  const id = await readMappedClaim(claims, uid);
  const more: Record<string, readonly string[]> = {};
  if (claims.jti !== undefined) more["authentication.kubernetes.io/credential-id"] = [`JTI=${claims.jti}`];
  for (const { key, valueExpression } of extra) {
    const values = toNameList(await evaluateRule(valueExpression, "claims", claims));
    if (values === undefined)
      throw new RuleError(`the expression for ${key} returns neither a string nor a list of strings`);
    if (values.length > 0) more[key] = values;
  }
  const identity: Identity = {
    user,
    groups: [...prefixed, authenticatedGroup],
    ...(typeof id === "string" && id !== "" && { uid: id }),
    ...(Object.keys(more).length > 0 && { extra: more }),
  };
  const seen = { username: user, groups: prefixed, uid: identity.uid ?? "", extra: more };
  for (const { expression, message } of provider.userValidationRules) {
    if ((await evaluateRule(expression, "user", seen)) === true) continue;
    throw new RuleError(`the user ${formatClaim(user)} is not admitted: ${message ?? expression}`);
  }
  return identity;
}

async function requireClaim(claims: JWTPayload, rule: Provider["claimValidationRules"][number]): Promise<void> {
  const { claim = "", requiredValue, expression, message } = rule;
  if (expression !== undefined) {
    if ((await evaluateRule(expression, "claims", claims)) === true) return;
    throw new RuleError(`its claims fail a validation rule: ${message ?? expression}`);
  }
  if (claims[claim] === requiredValue) return;
  const detail = message === undefined ? "" : ` (${message})`;
  throw new RuleError(
    `its claim ${claim} is ${formatClaim(claims[claim])}, not ${formatClaim(requiredValue)}${detail}`,
  );
}

function describeMapping(mapping: Mapping | undefined): string {
  return mapping?.expression === undefined ? `claim ${mapping?.claim}` : `expression ${mapping.expression}`;
}

/** Converts a string, a list of strings or nothing to a list of names; undefined for any other value. */
function toNameList(value: unknown): readonly string[] | undefined {
  const names = (Array.isArray(value) ? value : [value ?? ""]).filter((name) => name !== "");
  return names.every((name) => typeof name === "string") ? names : undefined;
}

/** Formats an untrusted claim for a message, cut to 200 characters. */
function formatClaim(value: unknown): string {
  return value === undefined ? "missing" : JSON.stringify(value).slice(0, 200);
}

function timeText(seconds: number | undefined): string {
  const time = new Date((seconds ?? Number.NaN) * 1000);
  return Number.isNaN(time.getTime()) ? "an unreadable time" : time.toISOString();
}
