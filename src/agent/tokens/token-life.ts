/** Decides when a token should be replaced, from its own claims. Pure. */
import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";
import { jsonAs } from "#lib/parse-json.ts";

const renewAtShare = 0.8;
/** A token is replaced at least once a day, however long it is valid. */
const renewAfterMsMax = lifetimes.podToken.renewMs;

const headerSchema = z.object({ kid: z.string() });
const claimsSchema = z.object({ iat: z.number(), exp: z.number() });

/**
 * How long the token can still be used. 0 if it must be replaced now: also if it is invalid, or if the board's clock is
 * before the start of its validity.
 */
export function msUntilRenewal(token: string, nowMs: number): number {
  const claims = decodeJwtClaims(token);
  if (claims === undefined) return 0;
  const issuedMs = claims.iat * 1000;
  if (nowMs < issuedMs) return 0;
  return Math.max(0, issuedMs + renewAfterMs(claims) - nowMs);
}

/** How long a new token can be used, independent of the board's clock. */
export function newTokenFreshMs(token: string): number {
  const claims = decodeJwtClaims(token);
  return claims === undefined ? 0 : renewAfterMs(claims);
}

/** The id of the key that has signed the token. */
export function signingKeyId(token: string): string | undefined {
  const [header = ""] = token.split(".");
  return jsonAs(headerSchema, Buffer.from(header, "base64url").toString())?.kid;
}

function renewAfterMs({ iat, exp }: z.infer<typeof claimsSchema>): number {
  return Math.min((exp - iat) * 1000 * renewAtShare, renewAfterMsMax);
}

/** The claims of a JSON Web Token (RFC 7519). Its signature is not verified, because the token came from the fleet. */
function decodeJwtClaims(token: string): z.infer<typeof claimsSchema> | undefined {
  const [, payload = ""] = token.split(".");
  return jsonAs(claimsSchema, Buffer.from(payload, "base64url").toString());
}
