/** Proxies requests, watches and streams to aggregated APIs on behalf of their callers. */
import type { ClientRequest, IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream";
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, ApiWatchEvent, Identity } from "#api/exchange.ts";
import { findCondition } from "#api/meta/condition.ts";
import { messageOf } from "#lib/errors.ts";
import { readJsonLines } from "#protocol/json-lines.ts";
import { type Extension, ExtensionError } from "../extensions/extension.ts";
import { awaitResponse, type Extensions } from "../extensions/extensions.ts";
import { failureText } from "../extensions/failure-text.ts";
import { forwardedHeaders, returnedHeaders } from "../streams/proxy/proxy-headers.ts";
import { proxyUpgrade } from "../streams/proxy/proxy-upgrade.ts";
import type { Upgrade } from "../streams/upgrade.ts";
import type { AggregatedApi, AggregatedApis } from "./aggregated-apis.ts";
import { callerHeaders } from "./caller-headers.ts";
import type { FrontProxyPair } from "./front-proxy.ts";

/** The timeout for the start of a response. Kubernetes allows the same for a whole request. */
const answerMsMax = 60_000;
/** The timeout for an in-process request, including its whole response. */
const callMsMax = 15_000;
const callBytesMax = 16 * 1024 * 1024;
const retrySeconds = 1;

export interface PassedOnRequest {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
}

export class Aggregator {
  readonly apis: AggregatedApis;
  readonly #extensions: Extensions;
  readonly #frontProxy: () => Promise<FrontProxyPair>;

  constructor(apis: AggregatedApis, extensions: Extensions, frontProxy: () => Promise<FrontProxyPair>) {
    this.apis = apis;
    this.#extensions = extensions;
    this.#frontProxy = frontProxy;
  }

  /**
   * Proxies a request to `path`, which is decoded and authorized. Resolves when the response begins, with a function
   * that streams it. Throws `ApiError` (503).
   */
  respond(
    api: AggregatedApi,
    path: string,
    { request, response, signal }: PassedOnRequest,
    identity: Identity,
  ): Promise<() => Promise<void>> {
    return this.#startProxying(api, path, request, identity, signal, async (outgoing) => {
      request.pipe(outgoing);
      const incoming = await awaitResponse(outgoing);
      return async () => {
        response.writeHead(incoming.statusCode ?? 502, returnedHeaders(incoming, addressOf(api), ""));
        // Send the headers now, because a watch may have no events for a long time.
        response.flushHeaders();
        const ended = new Promise<void>((resolve) => response.once("close", resolve));
        response.once("close", () => outgoing.destroy());
        // If the extension's response breaks off, the client's does too.
        pipeline(incoming, response, () => {});
        await ended;
      };
    });
  }

  /** Proxies a protocol upgrade. Returns a function that serves the connection until it ends. Throws `ApiError`. */
  upgrade(api: AggregatedApi, path: string, upgrade: Upgrade, identity: Identity): Promise<() => Promise<void>> {
    const { request, signal } = upgrade;
    return this.#startProxying(api, path, request, identity, signal, (outgoing) =>
      proxyUpgrade(outgoing, addressOf(api), "", upgrade),
    );
  }

  /** Sends an in-process request. Rejects with `ApiError`, or the signal's reason. */
  async request(api: AggregatedApi, request: ApiRequest, identity: Identity, signal?: AbortSignal): Promise<ApiReply> {
    const { method, path, query, body, contentType = "application/json", accept = "application/json" } = request;
    // Skip the availability check for the discovery path, because that path is used to measure availability.
    if (path !== `/apis/${api.group}/${api.version}`) requireAvailable(api);
    const search = new URLSearchParams(query).toString();
    const headers = { accept, ...(body !== undefined && { "content-type": contentType }), ...callerHeaders(identity) };
    const call = {
      method,
      path: `${encodedPath(path)}${search === "" ? "" : `?${search}`}`,
      headers,
      timeoutMs: callMsMax,
      answerBytesMax: callBytesMax,
      ...(body !== undefined && { body: JSON.stringify(body) }),
    };
    try {
      const answer = await this.#extensions.call(await this.#extensionOf(api), call, signal);
      return { status: answer.status, body: parseJsonResponse(answer.body.toString()) };
    } catch (thrown) {
      signal?.throwIfAborted();
      throw toUnreachableError(thrown);
    }
  }

  /** Opens an in-process watch. Throws `ApiError` if it cannot be established. */
  async watch(
    api: AggregatedApi,
    { path, query }: Pick<ApiRequest, "path" | "query">,
    identity: Identity,
    signal: AbortSignal,
  ): Promise<AsyncIterable<ApiWatchEvent>> {
    requireAvailable(api);
    const search = new URLSearchParams(query).toString();
    const call = {
      method: "GET",
      path: `${encodedPath(path)}?${search}`,
      headers: { accept: "application/json", ...callerHeaders(identity) },
    };
    try {
      const incoming = await this.#extensions.stream(await this.#extensionOf(api), call, signal, (outgoing) =>
        withResponseTimeout(outgoing, () => {
          outgoing.end();
          return awaitResponse(outgoing);
        }),
      );
      const { statusCode = 0 } = incoming;
      if (statusCode === 200) return watchEvents(incoming, signal);
      let refusal: unknown;
      for await (const line of readJsonLines(withLineBreak(incoming), callBytesMax)) refusal = line;
      throw ApiError.fromReply(statusCode, refusal);
    } catch (thrown) {
      signal.throwIfAborted();
      throw toUnreachableError(thrown);
    }
  }

  async #startProxying<T>(
    api: AggregatedApi,
    path: string,
    request: IncomingMessage,
    identity: Identity,
    signal: AbortSignal,
    begin: (outgoing: ClientRequest) => Promise<T>,
  ): Promise<T> {
    requireAvailable(api);
    const { method = "GET", url = "", headers } = request;
    const search = url.includes("?") ? url.slice(url.indexOf("?")) : "";
    const { host: _, ...forwarded } = forwardedHeaders(request, addressOf(api), "");
    const upgrade = headers.upgrade === undefined ? {} : { connection: "Upgrade", upgrade: headers.upgrade };
    const call = {
      method,
      path: `${encodedPath(path)}${search}`,
      headers: { ...forwarded, ...callerHeaders(identity), ...upgrade },
    };
    try {
      return await this.#extensions.stream(await this.#extensionOf(api), call, signal, (outgoing) =>
        withResponseTimeout(outgoing, () => begin(outgoing)),
      );
    } catch (thrown) {
      throw toUnreachableError(thrown);
    }
  }

  async #extensionOf({ spec }: AggregatedApi): Promise<Extension> {
    const { service, caBundle, insecureSkipTLSVerify } = spec;
    const { namespace = "", name = "", port } = service;
    const place = { type: "service", namespace, name, port } as const;
    return { place, caBundle, insecureSkipTLSVerify, client: await this.#frontProxy() };
  }
}

/** Runs `begin`, and destroys the request if its response has not started in time. */
function withResponseTimeout<T>(outgoing: ClientRequest, begin: () => Promise<T>): Promise<T> {
  const late = setTimeout(() => outgoing.destroy(new Error("context deadline exceeded")), answerMsMax);
  return begin().finally(() => clearTimeout(late));
}

const watchEventSchema = z.object({
  type: z.enum(["ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR"]),
  object: z.unknown(),
});

/** Appends a newline, because a response without a final one would look truncated. */
async function* withLineBreak(incoming: IncomingMessage): AsyncIterable<Uint8Array> {
  yield* incoming;
  yield Buffer.from("\n");
}

/** Parses watch events. A broken stream counts as a normal end, after which the watcher resumes. */
async function* watchEvents(incoming: IncomingMessage, signal: AbortSignal): AsyncIterable<ApiWatchEvent> {
  try {
    for await (const event of readJsonLines(incoming, callBytesMax)) yield watchEventSchema.parse(event);
  } catch (thrown) {
    if (!signal.aborted && !incoming.destroyed) throw thrown;
  } finally {
    incoming.destroy();
  }
}

/** Throws `ApiError` (503) if the APIService is marked unavailable, so that clients do not wait for a timeout. */
function requireAvailable({ name, status }: AggregatedApi): void {
  const condition = findCondition(status.conditions, "Available");
  if (condition?.status !== "False") return;
  const { reason = "", message = "" } = condition;
  throw ApiError.serviceUnavailable(
    `the server is currently unable to handle the request: APIService ${name} is not available (${reason}: ${message})`,
  );
}

function toUnreachableError(thrown: unknown): unknown {
  if (thrown instanceof ApiError) return thrown;
  if (thrown instanceof ExtensionError && thrown.reason === "busy")
    return ApiError.tooManyRequests(thrown.message, retrySeconds);
  const why = thrown instanceof ExtensionError ? thrown.message : failureText(thrown);
  return ApiError.serviceUnavailable(`error trying to reach service: ${why}`);
}

/** The extension's host and port, as links in its responses have them. */
function addressOf({ spec: { service } }: AggregatedApi) {
  return { address: `${service.name}.${service.namespace}.svc`, port: service.port };
}

/** Encodes the authorized path again, so that the extension cannot interpret it differently. */
function encodedPath(path: string): string {
  return path.split("/").map(encodeURIComponent).join("/");
}

function parseJsonResponse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`the answer is not JSON (${messageOf(error)})`);
  }
}
