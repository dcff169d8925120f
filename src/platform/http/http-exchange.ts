/** One HTTP request to a registry or a board, which ends when the other side stalls. */
import { type ClientRequest, type IncomingMessage, request as plainRequest } from "node:http";
import { type RequestOptions, request as secureRequest } from "node:https";
import type { Writable } from "node:stream";
import { FetchError } from "../../agent/ports/images.ts";
import { type Chunks, trickleBytes } from "../../capabilities/images/board/ports.ts";
import { deadline } from "../../lib/clock.ts";
import { messageOf, tellingError } from "../../lib/errors.ts";
import { untilAborted } from "../../lib/until-aborted.ts";
import { systemClock } from "../host/system-clock.ts";
import { Gatherer } from "./gatherer.ts";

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

/** The same text for the same cause, because each new one is written to the fleet's state. */
export function fetchErrorOf(who: string, thrown: unknown): FetchError {
  if (thrown instanceof FetchError) return thrown;
  const first = tellingError(thrown);
  const cause = causes[first instanceof Error && "code" in first ? String(first.code) : ""];
  const failure = cause === undefined ? "unsupported" : "unreachable";
  return new FetchError(failure, `${who}: ${cause ?? messageOf(thrown)}`, { cause: thrown });
}

export const timedOut = (who: string) => new FetchError("unreachable", `${who}: timed out`);

export interface Exchange extends RequestOptions {
  /** For messages. */
  readonly who: string;
  /** For the connection and the answer's headers, and for each further piece of its body. */
  readonly stallMs: number;
  readonly signal: AbortSignal;
}

/** Read or destroy the answer. Throws `FetchError`, or the reason of the signal. */
export function exchange(url: URL, { who, stallMs, ...options }: Exchange): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const sent: ClientRequest = (url.protocol === "https:" ? secureRequest : plainRequest)(url, options);
    const fail = (thrown: unknown) => {
      cancel();
      reject(options.signal.aborted ? options.signal.reason : fetchErrorOf(who, thrown));
      sent.destroy();
    };
    const cancel = deadline(systemClock, stallMs, () => fail(timedOut(who)));
    sent.on("error", fail).once("response", (response) => {
      cancel();
      // Its reader gets the error.
      resolve(response.on("error", () => {}));
    });
    sent.end();
  });
}

/** Ends with an error after all that has arrived. Only the time in which the answer is not held back counts as a stall. */
export async function* bodyOf(response: IncomingMessage, { who, stallMs, signal }: Exchange): Chunks {
  const gatherer = new Gatherer(response);
  let waitedMs = 0;
  let seenBytes = 0;
  // Counted in steps, so that a process that has stood still does not blame the other side.
  const watch = setInterval(() => {
    if (gatherer.totalBytes - seenBytes >= trickleBytes) [waitedMs, seenBytes] = [0, gatherer.totalBytes];
    else if (!response.isPaused()) waitedMs += stallMs / 10;
    if (waitedMs >= stallMs) response.destroy(timedOut(who));
  }, stallMs / 10);
  try {
    for (let chunk = await gatherer.next(); chunk !== undefined; chunk = await gatherer.next()) {
      signal.throwIfAborted();
      yield chunk;
    }
  } catch (thrown) {
    throw signal.aborted ? signal.reason : fetchErrorOf(who, thrown);
  } finally {
    clearInterval(watch);
    if (!response.complete) response.destroy();
  }
}

/** At most the first `bytesMax`. */
export async function textOf(response: IncomingMessage, options: Exchange, bytesMax: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of bodyOf(response, options)) {
    parts.push(Buffer.from(chunk));
    bytes += chunk.length;
    if (bytes >= bytesMax) break;
  }
  return Buffer.concat(parts).subarray(0, bytesMax);
}

/** Resolves when the kernel has the bytes, so that their buffer can be used again. */
export function writeChunk(to: Writable, chunk: Uint8Array, signal: AbortSignal): Promise<void> {
  const writing = new Promise<void>((resolve, reject) =>
    to.write(chunk, (error) => (error ? reject(error) : resolve())),
  );
  return untilAborted(writing, signal);
}
