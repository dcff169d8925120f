/** Signs and verifies tokens (RFC 7515, ES256). Their claims are checked elsewhere. */
import { errors, jwtVerify, SignJWT } from "jose";
import type { ServiceAccountKey } from "./service-account-key.ts";
import { issuer, type TokenClaims, tokenClaimsSchema } from "./token-claims.ts";

const algorithm = "ES256";
/** The allowed clock skew between voters. */
const toleranceSeconds = 60;

/**
 * Signs a token without a "not before" claim: a voter whose clock was never set would otherwise refuse every token,
 * although it can still check the objects that the token is bound to.
 */
export function signToken(claims: TokenClaims, key: ServiceAccountKey, nowMs: number): Promise<string> {
  const { sub, aud, exp, jti, ...own } = claims;
  const token = new SignJWT(own)
    .setProtectedHeader({ alg: algorithm, kid: key.keyId })
    .setIssuer(issuer)
    .setSubject(sub)
    .setAudience(aud)
    .setIssuedAt(Math.floor(nowMs / 1000))
    .setExpirationTime(exp);
  return (jti === undefined ? token : token.setJti(jti)).sign(key.privateKey);
}

/** The token's claims, if the fleet's key has signed it and it has not expired at `nowMs`; else undefined. */
export async function readSignedToken(
  token: string,
  key: ServiceAccountKey,
  nowMs: number,
): Promise<TokenClaims | undefined> {
  try {
    const { payload } = await jwtVerify(token, key.publicKey, {
      algorithms: [algorithm],
      issuer,
      currentDate: new Date(nowMs),
      clockTolerance: toleranceSeconds,
      requiredClaims: ["sub", "aud", "exp"],
    });
    return tokenClaimsSchema.safeParse(payload).data;
  } catch (thrown) {
    if (thrown instanceof errors.JOSEError) return undefined;
    throw thrown;
  }
}

/** Whether a token that was verified earlier has expired since. */
export function isExpired({ exp }: TokenClaims, nowMs: number): boolean {
  return exp + toleranceSeconds <= Math.floor(nowMs / 1000);
}
