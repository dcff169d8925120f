/** One repository at one registry or mirror, by the OCI Distribution Specification: signs in, and follows redirects. */
import type { Agent, IncomingHttpHeaders, IncomingMessage } from "node:http";
import { type Credentials, FetchError, type RegistryCredential } from "#agent/ports/images.ts";
import { discardBody, type Exchange, followRedirects, isConnectionLost } from "#platform/http/http-exchange.ts";
import { createHttpAgent, type EngineNetwork, isInsecureRegistry } from "./engine-network.ts";
import {
  BusyRegistryError,
  isQuotaUsedUp,
  readRetryAfterMs,
  rejectBusyResponse,
  retryMomentaryFaults,
  StatusError,
} from "./registry-retries.ts";
import { answerChallenge } from "./registry-token.ts";
import { sendToSlowServer } from "./send-to-slow-server.ts";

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
  /** Finds the credentials for another host, to which this one redirects. The default is to sign in there anonymously. */
  readonly findCredentials?: Credentials;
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
const limitedMs = { usual: 5 * 60_000, max: 6 * 3_600_000 };

/** Registry rate limits that this process has hit, by host and user: their end, and whether all requests wait. */
const limits = new Map<string, { readonly untilMs: number; readonly isOfAll: boolean }>();

export class RegistryEndpoint {
  readonly #place: EndpointPlace;
  readonly #network: EngineNetwork;
  readonly #who: string;
  readonly #limitKey: string;
  readonly #agents = new Map<string, Promise<Agent>>();
  /** The last Authorization header for each origin. No other origin ever gets it. */
  readonly #authorizations = new Map<string, string>();
  #isInsecure: Promise<boolean> | undefined;
  /** The URL scheme: a mirror's own, or else undefined until the host has answered. */
  #scheme: string | undefined;

  constructor(place: EndpointPlace, network: EngineNetwork) {
    this.#place = place;
    this.#network = network;
    this.#who = place.mirrorOf === undefined ? place.host : `the mirror ${place.host}`;
    this.#limitKey = `${place.host} ${place.credentials[0]?.username ?? ""}`;
    this.#scheme = place.scheme;
  }

  exchangeOptions(signal: AbortSignal): Exchange {
    return { who: this.#who, stallMs, signal };
  }

  /** Returns a 200 or 206 response, or throws `FetchError`. Redirects are not cached, because they expire. */
  request(request: RegistryRequest): Promise<IncomingMessage> {
    return this.requestAndRead(request, async (response) => response);
  }

  /** Repeats the request and `read` after momentary faults. A lasting rate limit is recorded, and refuses later requests. */
  async requestAndRead<T>(request: RegistryRequest, read: (response: IncomingMessage) => Promise<T>): Promise<T> {
    const { method, path, signal } = request;
    // A limit on lists of tags has its own key, so that a look for updates never blocks pulls.
    const ownKey = path.startsWith("tags/") ? `${this.#limitKey} tags` : this.#limitKey;
    const isCounted = method === "GET" && path.startsWith("manifests/");
    if (isLimited(this.#limitKey, isCounted) || isLimited(ownKey, isCounted)) throw rateLimitError(this.#who);
    try {
      return await retryMomentaryFaults(async () => read(await this.#requestOnce(request)), signal);
    } catch (thrown) {
      if (!(thrown instanceof BusyRegistryError && thrown.isThrottled)) throw thrown;
      recordLimit(ownKey, thrown.headers, !isCounted);
      throw rateLimitError(this.#who);
    }
  }

  async #requestOnce(request: RegistryRequest): Promise<IncomingMessage> {
    const who = this.#who;
    const response = await this.#followRedirects(request);
    rejectBusyResponse(who, response);
    const { statusCode: status = 0, headers } = response;
    if (isQuotaUsedUp(headers)) recordLimit(this.#limitKey, headers, false);
    const isPage = /^text\/html/i.test(headers["content-type"] ?? "");
    if ((status === 200 || status === 206) && !isPage) return response;
    response.destroy();
    if (status === 200 || status === 511) throw loginPageError(who);
    throw new StatusError(who, status);
  }

  /** Sends the request, and signs in at each address on the way that asks for it. */
  async #followRedirects(request: RegistryRequest): Promise<IncomingMessage> {
    const who = this.#who;
    const { url: start, response: first } = await this.#sendFirstRequest(request);
    let url = start;
    const signedIn = await this.#signIn(start, first, request);
    const response = await followRedirects(signedIn, start, { who, redirectsMax }, async (next) => {
      // Allow a redirect from HTTPS to HTTP only for content that is requested by digest, and so can be verified.
      if (next.protocol === "http:" && start.protocol === "https:" && !request.path.includes("sha256:"))
        throw loginPageError(who);
      url = next;
      return this.#signIn(next, await this.#sendRequest(next, request), request);
    });
    const isStorage = url.origin !== start.origin && !this.#authorizations.has(url.origin);
    if (!isStorage || response.statusCode !== 403) return response;
    response.destroy();
    throw new FetchError("unreachable", `${who} redirects to an address that has expired`);
  }

  /** Sends the request to the endpoint's own host. Until that has answered, an insecure registry is also tried without TLS. */
  async #sendFirstRequest(request: RegistryRequest): Promise<{ url: URL; response: IncomingMessage }> {
    const { host, path, mirrorOf } = this.#place;
    const send = async (scheme: string) => {
      const url = new URL(`${scheme}//${host}/v2/${path}/${request.path}`);
      if (mirrorOf !== undefined) url.searchParams.set("ns", mirrorOf);
      const response = await this.#sendRequest(url, request);
      // A server with TLS answers a plain request with 400.
      if (response.statusCode !== 400) this.#scheme = scheme;
      return { url, response };
    };
    if (this.#scheme !== undefined) return send(this.#scheme);
    try {
      return await send("https:");
    } catch (thrown) {
      if (!(thrown instanceof FetchError) || !(await this.#isInsecureRegistry())) throw thrown;
      const plain = await send("http:");
      if (plain.response.statusCode !== 400 || !isConnectionLost(thrown)) return plain;
      plain.response.destroy();
      throw thrown;
    }
  }

  /** If `first` is a challenge, repeats the request with each credential for that address, or anonymously. */
  async #signIn(url: URL, first: IncomingMessage, request: RegistryRequest): Promise<IncomingMessage> {
    if (first.statusCode !== 401) return first;
    discardBody(first);
    const { signal } = request;
    const repository = /^\/v2\/(.+)\/(?:manifests|blobs|tags)\/[^/]+$/.exec(url.pathname)?.[1];
    const challenge = { header: first.headers["www-authenticate"] ?? "", from: url, repository };
    const credentials = await this.#findCredentials(url, repository);
    let response = first;
    for (const credential of credentials.length === 0 ? [undefined] : credentials) {
      const authorization = await answerChallenge(challenge, credential, {
        ...this.exchangeOptions(signal),
        redirectsMax,
        get: (address, headers) => this.#fetchUrl(address, { method: "GET", headers, signal }),
      });
      if (authorization === undefined) continue;
      this.#authorizations.set(url.origin, authorization);
      response = await this.#sendRequest(url, request);
      if (response.statusCode !== 401 && response.statusCode !== 403) break;
      discardBody(response);
    }
    return response;
  }

  /** A host gets only the credentials that are stored for its own name, and a redirect never takes them off TLS. */
  async #findCredentials(url: URL, repository: string | undefined): Promise<readonly RegistryCredential[]> {
    const { host, path, credentials, findCredentials } = this.#place;
    const isOwn = url.host === URL.parse(`${url.protocol}//${host}`)?.host;
    if (isOwn) return url.protocol === "https:" || this.#scheme === "http:" ? credentials : [];
    // A name without a dot or a port would be read as a repository of Docker Hub.
    if (!/[.:]/.test(url.host)) return [];
    const isSafe = url.protocol === "https:" || (await isInsecureRegistry(this.#network, url.host));
    return isSafe ? (findCredentials?.(`${url.host}/${repository ?? path}`) ?? []) : [];
  }

  #sendRequest(url: URL, request: RegistryRequest): Promise<IncomingMessage> {
    const authorization = this.#authorizations.get(url.origin);
    return this.#fetchUrl(url, {
      ...request,
      headers: { ...request.headers, ...(authorization && { authorization }) },
    });
  }

  async #fetchUrl(url: URL, { method, headers, signal }: Omit<RegistryRequest, "path">): Promise<IncomingMessage> {
    const { host } = this.#place;
    const agent = this.#agents.getOrInsertComputed(url.origin, () =>
      this.#isInsecureRegistry().then((isTrusted) =>
        createHttpAgent(this.#network, url, host, isTrusted && url.host === host),
      ),
    );
    const options = { ...this.exchangeOptions(signal), method, agent: await agent };
    return sendToSlowServer(url, { ...options, headers: { "user-agent": "bramble", ...headers } });
  }

  #isInsecureRegistry(): Promise<boolean> {
    this.#isInsecure ??= isInsecureRegistry(this.#network, this.#place.host);
    return this.#isInsecure;
  }
}

function isLimited(key: string, isCounted: boolean): boolean {
  const limit = limits.get(key);
  return limit !== undefined && performance.now() < limit.untilMs && (limit.isOfAll || isCounted);
}

function recordLimit(key: string, headers: IncomingHttpHeaders, isOfAll: boolean): void {
  const waitMs = Math.min(limitedMs.max, readRetryAfterMs(headers) ?? limitedMs.usual);
  limits.set(key, { untilMs: performance.now() + waitMs, isOfAll });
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
