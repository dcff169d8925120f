/** Sends API requests over HTTPS, and accepts answers only from a voter of the fleet. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, ApiTransport, ApiWatchEvent } from "#api/exchange.ts";
import { FleetUnreachableError, messageOf, UsageError } from "#lib/errors.ts";
import { readJsonLines } from "#protocol/json-lines.ts";
import { localNetworkHint } from "../local-network-hint.ts";
import { describeInspection, findProxyWay, ProxyError } from "../network/proxy-tunnel.ts";
import { isForeignCertificate, serverCertificateError } from "./server-certificate-error.ts";
import { VoterAgent, type VoterAgentOptions } from "./voter-agent.ts";

export interface HttpsTransportOptions extends VoterAgentOptions {
  /** The voter's API address, such as `10.99.0.1:6443`. */
  readonly server: string;
  /** A bearer token, sent with each request. */
  readonly token?: string;
  /** Called when the server refuses the certificate. Resolves with a newer one for the same key, if there is one. */
  readonly renewCertificate?: () => Promise<string | undefined>;
}

/** The API server uses the first word of the user agent as the field manager of a change. */
const userAgent = "bramble";
const answerTimeoutMs = 30_000;
/** The connect timeout. Without it, the kernel would try to reach a powered-off board for two minutes. */
const connectMsMax = 10_000;
const bodyBytesMax = 64 * 1_024 * 1_024;

export class HttpsTransport implements ApiTransport {
  readonly #server: string;
  #options: HttpsTransportOptions;
  #agent: VoterAgent;

  constructor(options: HttpsTransportOptions) {
    this.#server = options.server;
    this.#options = options;
    this.#agent = new VoterAgent(options, { keepAlive: true });
  }

  async request(request: ApiRequest, signal?: AbortSignal): Promise<ApiReply> {
    const response = await this.#send(request, signal, answerTimeoutMs);
    const warnings = parseWarnings(response);
    return {
      status: response.statusCode ?? 0,
      body: await this.#readBody(response),
      ...(warnings.length > 0 && { warnings }),
    };
  }

  async *watch(request: ApiRequest, signal: AbortSignal): AsyncIterable<ApiWatchEvent> {
    const response = await this.#send(request, signal);
    const status = response.statusCode ?? 0;
    if (status >= 400) {
      yield { type: "ERROR", object: await this.#readBody(response) };
      return;
    }
    try {
      for await (const event of readJsonLines(response, bodyBytesMax)) yield parseWatchEvent(event);
    } catch (error) {
      // Treat a broken stream as a normal end: the watcher resumes from its last event.
      if (!isBrokenStream(error)) throw error;
    } finally {
      response.destroy();
    }
  }

  /** Streams a response body that is not JSON. Throws `ApiError` for an error status. */
  async download(path: string): Promise<{ readonly byteCount: number; readonly chunks: AsyncIterable<Buffer> }> {
    const response = await this.#send({ method: "GET", path }, undefined, answerTimeoutMs);
    const status = response.statusCode ?? 0;
    if (status >= 400) throw ApiError.fromReply(status, await this.#readBody(response));
    return { byteCount: Number(response.headers["content-length"] ?? 0), chunks: response };
  }

  /** Streams a possibly endless response body, until it ends or the signal aborts. */
  async *stream(path: string, query: Readonly<Record<string, string>>, signal: AbortSignal): AsyncGenerator<Buffer> {
    const response = await this.#send({ method: "GET", path, query, accept: "*/*" }, signal);
    const status = response.statusCode ?? 0;
    if (status >= 400) throw ApiError.fromReply(status, await this.#readBody(response));
    try {
      yield* response;
    } catch (error) {
      if (signal.aborted) return;
      if (!isBrokenStream(error)) throw error;
      const message = "the connection to the voter has ended before the output was complete: run the command again";
      throw new UsageError(message, { cause: error });
    } finally {
      response.destroy();
    }
  }

  /** Ends idle connections. */
  close(): void {
    this.#agent.destroy();
  }

  /** Repeats a request with a renewed certificate. That is safe, because the server has done nothing after a 401. */
  async #send(request: ApiRequest, signal?: AbortSignal, timeoutMs?: number): Promise<IncomingMessage> {
    const { certificatePem: used, renewCertificate } = this.#options;
    const response = await this.#sendOnce(request, signal, timeoutMs);
    if (response.statusCode !== 401 || renewCertificate === undefined) return response;
    const certificatePem = await renewCertificate();
    if (certificatePem === undefined || certificatePem === used) return response;
    response.destroy();
    if (certificatePem !== this.#options.certificatePem) {
      this.#options = { ...this.#options, certificatePem };
      this.#agent = new VoterAgent(this.#options, { keepAlive: true });
    }
    return this.#sendOnce(request, signal, timeoutMs);
  }

  async #sendOnce(request: ApiRequest, signal?: AbortSignal, timeoutMs?: number): Promise<IncomingMessage> {
    const { token } = this.#options;
    const { method, path, query, contentType = "application/json", accept = "application/json", body } = request;
    const url = new URL(`https://${this.#server}${path}`);
    for (const [name, value] of Object.entries(query ?? {})) url.searchParams.set(name, value);
    const payload = body === undefined ? undefined : JSON.stringify(body);
    const headers = {
      accept,
      "user-agent": userAgent,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(payload === undefined ? {} : { "content-type": contentType, "content-length": Buffer.byteLength(payload) }),
    };
    const sent = httpsRequest(url, { method, headers, agent: this.#agent, ...(signal ? { signal } : {}) });
    sent.once("socket", (socket) => {
      if (sent.reusedSocket) return;
      const late = new Error(`no connection within ${connectMsMax / 1_000} s`);
      const timer = setTimeout(() => sent.destroy(late), connectMsMax);
      for (const event of ["secureConnect", "close"]) socket.once(event, () => clearTimeout(timer));
    });
    if (timeoutMs !== undefined) sent.setTimeout(timeoutMs, () => sent.destroy(new Error("no answer in time")));
    sent.end(payload);
    try {
      const [response]: IncomingMessage[] = await once(sent, "response");
      if (response === undefined) throw new Error("no response");
      return response;
    } catch (cause) {
      signal?.throwIfAborted();
      if (cause instanceof ProxyError) throw new FleetUnreachableError(cause.message, { cause });
      const way = this.#options.isProxied && isForeignCertificate(cause) ? findProxyWay(this.#server) : undefined;
      if (way !== undefined) throw new FleetUnreachableError(describeInspection(way), { cause });
      const refused = serverCertificateError(this.#server, cause);
      if (refused !== undefined) throw refused;
      throw new FleetUnreachableError(
        `${this.#server} does not answer (${messageOf(cause)}): check that a voter runs there and is reachable${localNetworkHint(messageOf(cause))}`,
        { cause },
      );
    }
  }

  async #readBody(response: IncomingMessage): Promise<unknown> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > bodyBytesMax) throw new Error(`the answer of ${this.#server} is longer than ${bodyBytesMax} bytes`);
    }
    const text = Buffer.concat(chunks).toString();
    try {
      return JSON.parse(text);
    } catch {
      return text;
    }
  }
}

/** Parses `Warning` headers (RFC 7234), such as `299 - "unknown field \"spec.foo\""`. */
function parseWarnings({ headers }: IncomingMessage): string[] {
  const { warning = "" } = headers;
  return Array.from(warning.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g), ([, text = ""]) => text.replace(/\\(.)/g, "$1"));
}

const eventTypes = ["ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR"] as const;

function parseWatchEvent(event: unknown): ApiWatchEvent {
  const { type, object }: { type?: unknown; object?: unknown } =
    typeof event === "object" && event !== null ? event : {};
  const known = eventTypes.find((name) => name === type);
  if (known === undefined) throw new Error("the server sent an invalid watch event");
  return { type: known, object };
}

function isBrokenStream(error: unknown): boolean {
  const codes: readonly unknown[] = ["ECONNRESET", "ABORT_ERR", "ETIMEDOUT", "EPIPE", "ERR_STREAM_PREMATURE_CLOSE"];
  return error instanceof Error && "code" in error && codes.includes(error.code);
}
