/** One HTTP request to a registry, a web server or a board, which ends when the other side stalls. */
import { type ClientRequest, type IncomingMessage, request as plainRequest } from "node:http";
import { type RequestOptions, request as secureRequest } from "node:https";
import type { Readable, Writable } from "node:stream";
import { FetchError, trickleBytes } from "#agent/ports/images.ts";
import { startDeadline } from "#lib/clock.ts";
import { hasErrorCode, messageOf, mostSpecificError } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { systemClock } from "../host/system-clock.ts";
import { Gatherer } from "./gatherer.ts";
import { findLoginError, toProxyError } from "./proxy-agent.ts";

const causes: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  ENOTFOUND: "no such host",
  EAI_AGAIN: "no such host, or no name server",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ECONNRESET: "the connection was lost",
  EPIPE: "the connection was lost",
  ETIMEDOUT: "timed out",
};

/** Converts an error to `FetchError`. Equal causes get equal texts, as each new text is written to the fleet's state. */
export function toFetchError(who: string, thrown: unknown): FetchError {
  if (thrown instanceof FetchError) return thrown;
  const first = mostSpecificError(thrown);
  const cause = causes[first instanceof Error && "code" in first ? String(first.code) : ""];
  const failure = cause === undefined ? "unsupported" : "unreachable";
  return new FetchError(failure, `${who}: ${cause ?? messageOf(thrown)}`, { cause: thrown });
}

/** Whether a `FetchError` comes from a connection that the other side has reset or closed early. */
export function isConnectionLost(thrown: unknown): boolean {
  const cause = thrown instanceof FetchError ? mostSpecificError(thrown.cause) : undefined;
  return hasErrorCode(cause, "ECONNRESET") || hasErrorCode(cause, "EPIPE");
}

export const timeoutError = (who: string) => new FetchError("unreachable", `${who}: timed out`);

export interface Exchange extends RequestOptions {
  /** The server's name in messages. */
  readonly who: string;
  /** The timeout for connecting and receiving the headers, and for each further chunk of the body. */
  readonly stallMs: number;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
}

/** Sends a request. The caller must read or destroy the response. Throws `FetchError`, or the signal's reason. */
export function sendHttpRequest(url: URL, { who, stallMs, body, ...options }: Exchange): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const sent: ClientRequest = (url.protocol === "https:" ? secureRequest : plainRequest)(url, options);
    const fail = (thrown: unknown) => {
      cancel();
      reject(options.signal.aborted ? options.signal.reason : toFetchError(who, thrown));
      sent.destroy();
    };
    const failAtProxy = (cause: Error) => fail(new FetchError("unreachable", `${who}: ${cause.message}`, { cause }));
    const cancel = startDeadline(systemClock, stallMs, () => fail(timeoutError(who)));
    sent.on("error", (error) => {
      const ofProxy = toProxyError(options.agent, error);
      if (ofProxy === undefined) fail(error);
      else failAtProxy(ofProxy);
    });
    sent.once("response", (response) => {
      const refusal = findLoginError(options.agent, response.statusCode);
      if (refusal !== undefined) return failAtProxy(refusal);
      cancel();
      // Errors are ignored here, because the reader of the response receives them too.
      resolve(response.on("error", () => {}));
    });
    sent.end(body);
  });
}

/** Follows redirects, beginning with `first`, the response from `start`. `ask` sends each request. Throws `FetchError`. */
export async function followRedirects(
  first: IncomingMessage,
  start: URL,
  { who, redirectsMax }: { readonly who: string; readonly redirectsMax: number },
  ask: (url: URL) => Promise<IncomingMessage>,
): Promise<IncomingMessage> {
  let response = first;
  let url = start;
  for (let count = 0; [301, 302, 303, 307, 308].includes(response.statusCode ?? 0); count += 1) {
    const { location } = response.headers;
    if (location === undefined) break;
    discardBody(response);
    // Node reads headers as Latin-1, and servers write UTF-8.
    const next = URL.parse(Buffer.from(location, "latin1").toString(), url.href);
    if (next === null || !/^https?:$/.test(next.protocol) || count === redirectsMax)
      throw new FetchError("unsupported", `${who} redirects too many times`);
    url = next;
    response = await ask(url);
  }
  return response;
}

/** Discards the body. A short body is drained, so that the connection can be reused. */
export function discardBody(response: IncomingMessage): void {
  if (Number(response.headers["content-length"]) < 64 * 1024) response.resume();
  else response.destroy();
}

export function basicAuthorization(username: string, password: string): string {
  return `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`;
}

/**
 * Yields the body; each chunk overwrites the previous one. An error is thrown only after all received bytes. Time spent
 * waiting for the reader does not count as a stall.
 */
export async function* streamBody(
  response: Readable & { readonly complete?: boolean },
  { who, stallMs, signal }: Exchange,
): AsyncIterable<Uint8Array> {
  const gatherer = new Gatherer(response);
  let waitedMs = 0;
  let seenBytes = 0;
  // Counts timer ticks, so that a stall of this process is not blamed on the server.
  const watch = setInterval(() => {
    if (gatherer.totalBytes - seenBytes >= trickleBytes) [waitedMs, seenBytes] = [0, gatherer.totalBytes];
    else if (!response.isPaused()) waitedMs += stallMs / 10;
    if (waitedMs >= stallMs) response.destroy(timeoutError(who));
  }, stallMs / 10);
  try {
    for (let chunk = await gatherer.next(); chunk !== undefined; chunk = await gatherer.next()) {
      signal.throwIfAborted();
      yield chunk;
    }
  } catch (thrown) {
    throw signal.aborted ? signal.reason : toFetchError(who, thrown);
  } finally {
    clearInterval(watch);
    if (!response.complete) response.destroy();
  }
}

/** Reads at most `bytesMax` bytes of the body. */
export async function readLimitedBody(response: IncomingMessage, options: Exchange, bytesMax: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of streamBody(response, options)) {
    parts.push(Buffer.from(chunk));
    bytes += chunk.length;
    if (bytes >= bytesMax) break;
  }
  return Buffer.concat(parts).subarray(0, bytesMax);
}

/** Writes a chunk. Resolves once the kernel has the bytes, so that the buffer can be reused. */
export function writeChunk(to: Writable, chunk: Uint8Array, signal: AbortSignal): Promise<void> {
  const writing = new Promise<void>((resolve, reject) =>
    to.write(chunk, (error) => (error ? reject(error) : resolve())),
  );
  return untilAborted(writing, signal);
}

/** Fetches the first `bytesMax` bytes of a body, whatever the HTTP status. Undefined after any failure. */
export function fetchShortBody(
  url: string,
  options: Omit<Exchange, "who">,
  bytesMax: number,
): Promise<string | undefined> {
  const named = { ...options, who: "the server" };
  const read = async () =>
    readLimitedBody(await sendHttpRequest(new URL(url), { ...named, agent: false }), named, bytesMax);
  return read().then(String, () => undefined);
}
