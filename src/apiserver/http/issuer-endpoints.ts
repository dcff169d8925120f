/**
 * OpenID Connect Discovery 1.0: the issuer and the public key, with which other services verify tokens of the fleet.
 */
import type { IncomingMessage } from "node:http";
import type { ServiceAccountKeys } from "../authentication/service-account-key.ts";
import { issuer } from "../authentication/token-claims.ts";
import { apiReply, type HttpReply } from "./send-reply.ts";

const configurationPath = "/.well-known/openid-configuration";
const keysPath = "/openid/v1/jwks";

export const issuerPaths: readonly string[] = [configurationPath, keysPath];

/** Serves the OIDC discovery document or the public key. Throws `ApiError` (503) if the key does not exist yet. */
export async function issuerReply(
  request: IncomingMessage,
  path: string,
  keys: ServiceAccountKeys,
): Promise<HttpReply> {
  if (path === keysPath) {
    const { jwk } = await keys.current();
    return { ...apiReply(200, { keys: [jwk] }), contentType: "application/jwk-set+json" };
  }
  return apiReply(200, {
    issuer,
    jwks_uri: `https://${ownAddress(request)}${keysPath}`,
    response_types_supported: ["id_token"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: ["ES256"],
  });
}

/** The voter's address from the connection, not from a header. */
function ownAddress({ socket: { localAddress = "", localPort } }: IncomingMessage): string {
  const address = localAddress.replace(/^::ffff:/u, "");
  return `${address.includes(":") ? `[${address}]` : address}:${localPort}`;
}
