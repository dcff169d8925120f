/** Answers a registry's challenge: with the password itself, or with a token from the service that the challenge names. */
import type { IncomingMessage } from "node:http";
import { z } from "zod";
import { FetchError, type RegistryCredential } from "#agent/ports/images.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { basicAuthorization, type Exchange, followRedirects, readLimitedBody } from "#platform/http/http-exchange.ts";
import { rejectBusyResponse } from "./registry-retries.ts";

export interface Challenge {
  /** The value of the WWW-Authenticate header. */
  readonly header: string;
  /** The address that has sent the challenge. */
  readonly from: URL;
  /** The repository's path at that address. If it is unknown, the challenge's own scope is requested. */
  readonly repository: string | undefined;
}

export interface TokenExchange extends Exchange {
  readonly redirectsMax: number;
  get(url: URL, headers: Readonly<Record<string, string>>): Promise<IncomingMessage>;
}

const tokenBytesMax = 64 * 1024;
const tokenSchema = z.object({ token: z.string().optional(), access_token: z.string().optional() });

/** Returns the Authorization header for a challenge; undefined if the credential is refused. Throws `FetchError`. */
export async function answerChallenge(
  { header, from, repository }: Challenge,
  credential: RegistryCredential | undefined,
  exchange: TokenExchange,
): Promise<string | undefined> {
  const { who, get } = exchange;
  const basic = credential && basicAuthorization(credential.username, credential.password);
  if (!/^bearer /i.test(header)) return basic;
  const field = (name: string) => new RegExp(`\\b${name}="([^"]*)"`, "i").exec(header)?.[1];
  const realm = URL.parse(field("realm") ?? "");
  const noTlsError = () => new FetchError("unsupported", `${who} asks for a login at an address without TLS`);
  if (realm === null) throw noTlsError();
  const query = { service: field("service"), scope: repository ? `repository:${repository}:pull` : field("scope") };
  for (const [name, value] of Object.entries(query)) if (value !== undefined) realm.searchParams.set(name, value);
  const send = (url: URL) => {
    if (![from.protocol, "https:"].includes(url.protocol)) throw noTlsError();
    return get(url, basic !== undefined && url.origin === realm.origin ? { authorization: basic } : {});
  };
  const response = await followRedirects(await send(realm), realm, exchange, send);
  rejectBusyResponse(who, response);
  const body = await readLimitedBody(response, exchange, tokenBytesMax);
  if (response.statusCode !== 200) return undefined;
  const answer = jsonAs(tokenSchema, body);
  const token = answer?.token || answer?.access_token || "";
  if (!/^[!-~]+$/.test(token)) throw new FetchError("unsupported", `${who} returned no access token`);
  return `Bearer ${token}`;
}
