/** One repository at one registry or mirror, by the OCI Distribution Specification: signs in, and follows redirects. */
import type { Agent, IncomingMessage } from "node:http";
import { z } from "zod";
import { FetchError, type RegistryCredential } from "../../../agent/ports/images.ts";
import {
  basicAuthorization,
  discardBody,
  type Exchange,
  followRedirects,
  readLimitedBody,
  sendHttpRequest,
} from "../../../platform/http/http-exchange.ts";
import { createHttpAgent, type EngineNetwork, isInsecureRegistry } from "./engine-network.ts";

export interface EndpointPlace {
  /** The host and optional port, such as `registry-1.docker.io` or `registry.home:5000`. */
  readonly host: string;
  /** The repository's path, such as `library/nginx`. */
  readonly path: string;
  /** The scheme of a mirror's URL. The default is HTTPS, and also HTTP for the engine's insecure registries. */
  readonly scheme?: string;
  /** For a mirror: the name of the registry that it mirrors. */
  readonly mirrorOf?: string;
  readonly credentials: readonly RegistryCredential[];
}

export interface RegistryRequest {
  readonly method: "GET" | "HEAD";
  /** The path within the repository, such as `manifests/1.27`. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

const stallMs = 10_000;
const redirectsMax = 5;
const tokenBytesMax = 64 * 1024;
const tokenSchema = z.object({ token: z.string().optional(), access_token: z.string().optional() });
const limitedMs = { usual: 5 * 60_000, max: 6 * 3_600_000 };

/** Registry rate limits that this process has hit, by host and user: their end, and whether all requests wait. */
const limits = new Map<string, { readonly untilMs: number; readonly isOfAll: boolean }>();

export class RegistryEndpoint {
  readonly #place: EndpointPlace;
  readonly #network: EngineNetwork;
  readonly #agents = new Map<string, Promise<Agent>>();
  #isInsecure: Promise<boolean> | undefined;
  /** The URL scheme: a mirror's own, or else undefined until the host has answered. */
  #scheme: string | undefined;
  #authorization: string | undefined;

  constructor(place: EndpointPlace, network: EngineNetwork) {
    this.#place = place;
    this.#network = network;
    this.#scheme = place.scheme;
  }

  exchangeOptions(signal: AbortSignal): Exchange {
    return {
      who: this.#place.mirrorOf === undefined ? this.#place.host : `the mirror ${this.#place.host}`,
      stallMs,
      signal,
    };
  }

  /** Returns a 200 or 206 response, or throws `FetchError`. Redirects are not cached, because they expire. */
  async request(request: RegistryRequest): Promise<IncomingMessage> {
    const { host, credentials } = this.#place;
    const { who } = this.exchangeOptions(request.signal);
    const limitKey = `${host} ${credentials[0]?.username ?? ""}`;
    const limit = limits.get(limitKey);
    const isCounted = request.method === "GET" && request.path.startsWith("manifests/");
    if (limit !== undefined && performance.now() < limit.untilMs && (limit.isOfAll || isCounted))
      throw rateLimitError(who);
    const response = await this.#followRedirects(await this.#sendAuthenticated(request), request);
    const { statusCode: status = 0, headers } = response;
    if (status === 429 || /^0\b/.test(String(headers["ratelimit-remaining"]))) {
      const isOfAll = status === 429 && !isCounted;
      limits.set(limitKey, { untilMs: performance.now() + retryAfterMs(headers["retry-after"]), isOfAll });
    }
    const isPage = /^text\/html/i.test(headers["content-type"] ?? "");
    if ((status === 200 || status === 206) && !isPage) return response;
    response.destroy();
    if (status === 429) throw rateLimitError(who);
    if (status === 200 || status === 511) throw loginPageError(who);
    const failure = status === 404 ? "missing" : status >= 500 || status === 408 ? "unreachable" : "unsupported";
    throw new FetchError(failure, `${who} answers with status ${status}`);
  }

  /** Sends a request with the last token. If challenged, retries with each credential, or anonymously. */
  async #sendAuthenticated(request: RegistryRequest): Promise<IncomingMessage> {
    const { credentials } = this.#place;
    let response = await this.#sendRequest(request, this.#authorization);
    const challenge = response.statusCode === 401 ? (response.headers["www-authenticate"] ?? "") : undefined;
    for (const credential of credentials.length === 0 ? [undefined] : credentials) {
      if (challenge === undefined || ![401, 403].includes(response.statusCode ?? 0)) break;
      discardBody(response);
      const authorization = await this.#answerAuthChallenge(challenge, credential, request.signal);
      if (authorization === undefined) continue;
      this.#authorization = authorization;
      response = await this.#sendRequest(request, authorization);
    }
    return response;
  }

  async #sendRequest(
    { method, path, headers, signal }: RegistryRequest,
    authorization: string | undefined,
  ): Promise<IncomingMessage> {
    const { host, mirrorOf } = this.#place;
    const place = `${host}/v2/${this.#place.path}/${path}${mirrorOf === undefined ? "" : `${path.includes("?") ? "&" : "?"}ns=${mirrorOf}`}`;
    const send = async (scheme: string) => {
      const response = await this.#fetchUrl(
        new URL(`${scheme}//${place}`),
        method,
        { ...headers, ...(authorization && { authorization }) },
        signal,
      );
      // A server with TLS answers a plain request with 400.
      if (response.statusCode !== 400) this.#scheme = scheme;
      return response;
    };
    if (this.#scheme !== undefined) return send(this.#scheme);
    try {
      return await send("https:");
    } catch (thrown) {
      if (!(thrown instanceof FetchError) || !(await this.#isInsecureRegistry())) throw thrown;
      return send("http:");
    }
  }

  /** Follows redirects, and sends the registry's token only to the registry's own origin. */
  async #followRedirects(
    first: IncomingMessage,
    { method, path, headers, signal }: RegistryRequest,
  ): Promise<IncomingMessage> {
    const { host } = this.#place;
    const { who } = this.exchangeOptions(signal);
    const start = new URL(`${this.#scheme ?? "https:"}//${host}/v2/${this.#place.path}/${path}`);
    let url = start;
    const response = await followRedirects(first, start, { who, redirectsMax }, (next) => {
      // Allow a redirect from HTTPS to HTTP only for content that is requested by digest, and so can be verified.
      if (next.protocol === "http:" && start.protocol === "https:" && !path.includes("sha256:"))
        throw loginPageError(who);
      url = next;
      const authorization = url.origin === start.origin ? this.#authorization : undefined;
      return this.#fetchUrl(url, method, { ...headers, ...(authorization && { authorization }) }, signal);
    });
    if (url.origin === start.origin || response.statusCode !== 403) return response;
    response.destroy();
    throw new FetchError("unreachable", `${who} redirects to an address that has expired`);
  }

  /** Returns the Authorization header for a challenge; undefined if the credential is refused. */
  async #answerAuthChallenge(challenge: string, credential: RegistryCredential | undefined, signal: AbortSignal) {
    const basic = credential && basicAuthorization(credential.username, credential.password);
    if (!/^bearer /i.test(challenge)) return basic;
    const field = (name: string) => new RegExp(`\\b${name}="([^"]*)"`, "i").exec(challenge)?.[1];
    const url = URL.parse(field("realm") ?? "");
    const options = this.exchangeOptions(signal);
    if (url === null || ![this.#scheme, "https:"].includes(url.protocol))
      throw new FetchError("unsupported", `${options.who} asks for a login at an address without TLS`);
    const service = field("service");
    if (service !== undefined) url.searchParams.set("service", service);
    url.searchParams.set("scope", `repository:${this.#place.path}:pull`);
    const response = await this.#fetchUrl(url, "GET", basic === undefined ? {} : { authorization: basic }, signal);
    const body = await readLimitedBody(response, options, tokenBytesMax);
    const { statusCode: status = 0 } = response;
    if (status === 429) throw rateLimitError(options.who);
    if (status >= 500) throw new FetchError("unreachable", `${options.who} answers with status ${status}`);
    if (status !== 200) return undefined;
    try {
      const { token, access_token: other } = tokenSchema.parse(JSON.parse(body.toString()));
      return `Bearer ${z
        .string()
        .regex(/^[!-~]+$/)
        .parse(token || other)}`;
    } catch (cause) {
      throw new FetchError("unsupported", `${options.who} returned no access token`, { cause });
    }
  }

  async #fetchUrl(url: URL, method: string, headers: Readonly<Record<string, string>>, signal: AbortSignal) {
    const { host } = this.#place;
    const agent =
      this.#agents.get(url.origin) ??
      this.#isInsecureRegistry().then((isTrusted) =>
        createHttpAgent(this.#network, url, host, isTrusted && url.host === host),
      );
    this.#agents.set(url.origin, agent);
    const options = { ...this.exchangeOptions(signal), method, agent: await agent };
    return sendHttpRequest(url, { ...options, headers: { "user-agent": "bramble", ...headers } });
  }

  #isInsecureRegistry(): Promise<boolean> {
    this.#isInsecure ??= isInsecureRegistry(this.#network, this.#place.host);
    return this.#isInsecure;
  }
}

/** Parses Retry-After. A date is ignored, because the board's clock may be wrong. */
function retryAfterMs(header: string | undefined): number {
  return Math.min(limitedMs.max, /^\d+$/.test(header ?? "") ? Number(header) * 1_000 : limitedMs.usual);
}

function rateLimitError(who: string): FetchError {
  return new FetchError(
    "final",
    `${who} has reached its rate limit for this site, and is not asked until that has passed: sign in with imagePullSecrets, or set a mirror`,
  );
}

function loginPageError(who: string): FetchError {
  return new FetchError(
    "final",
    `${who} answers with a web page: the network may require a login first, or this is not a registry`,
  );
}
