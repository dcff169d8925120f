/**
 * Calls extensions from any voter. A slow or dead extension delays only its own requests: each has a limit of
 * concurrent calls, further calls are refused at once, and nothing queues.
 */
import type { ClientRequest, IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import { messageOf } from "#lib/errors.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { type Extension, ExtensionError, type ExtensionPlace, extensionBaseUrl } from "./extension.ts";
import { failureText } from "./failure-text.ts";
import type { ExtensionTransport } from "./ports.ts";
import { serviceAddress } from "./service-address.ts";

export interface ExtensionCall {
  readonly method: string;
  /** The path and query to append to the extension's URL, such as `/check?timeout=10s`. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array;
  /** The timeout for the whole response. */
  readonly timeoutMs: number;
  /** The largest answer that is read; 3 MiB unless given. */
  readonly answerBytesMax?: number;
}

export interface ExtensionAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The default limit of concurrent calls to one extension. A voter serves 200 requests at a time. */
const callsMaxDefault = 50;
const httpsPort = 443;
const answerBytesMaxDefault = 3 * 1024 * 1024;
/** How often to retry on an idle connection that the extension has closed. */
const staleConnectionsMax = 3;

export class Extensions {
  readonly #objects: Pick<ObjectStore, "get">;
  readonly #transport: ExtensionTransport | undefined;
  readonly #callsMax: number;
  readonly #underWay = new Map<string, number>();
  #turns = 0;

  /** Without a transport, no extension can be reached. */
  constructor(
    objects: Pick<ObjectStore, "get">,
    transport: ExtensionTransport | undefined,
    callsMax = callsMaxDefault,
  ) {
    this.#callsMax = callsMax;
    this.#objects = objects;
    this.#transport = transport;
  }

  /** Sends a request and reads the whole answer, whatever its status. Throws `ExtensionError`, or the signal's reason. */
  async call(extension: Extension, call: ExtensionCall, signal?: AbortSignal): Promise<ExtensionAnswer> {
    const { timeoutMs, answerBytesMax = answerBytesMaxDefault } = call;
    const late = AbortSignal.timeout(timeoutMs);
    const limits = signal === undefined ? late : AbortSignal.any([late, signal]);
    try {
      return await this.#withCallLimit(extension.place, call, async () => {
        const send = (outgoing: ClientRequest) => {
          outgoing.end(call.body);
          return awaitResponse(outgoing);
        };
        const response = await this.#sendWithRetry(extension, call, limits, send, true);
        const body = await readResponseBody(response, answerBytesMax);
        const { statusCode: status = 0, headers } = response;
        if (body !== undefined) return { status, headers, body };
        const message = `the answer is larger than ${answerBytesMax} bytes`;
        throw new ExtensionError("tooLarge", requestText(extension.place, call), message);
      });
    } catch (cause) {
      signal?.throwIfAborted();
      if (late.aborted) {
        const request = requestText(extension.place, call);
        throw new ExtensionError("timeout", request, "context deadline exceeded", { cause });
      }
      throw asExtensionError(cause, requestText(extension.place, call));
    }
  }

  /**
   * Starts a streaming request. `begin` writes the body and returns when the response starts; until then the request
   * counts against the concurrency limit. Without a body, `begin` may be called again. Throws `ExtensionError`, or the
   * error of `begin`.
   */
  stream<T>(
    extension: Extension,
    call: Pick<ExtensionCall, "method" | "path" | "headers">,
    signal: AbortSignal,
    begin: (outgoing: ClientRequest) => Promise<T>,
  ): Promise<T> {
    // A request with a body or an upgrade cannot be retried, because its data can be read only once.
    const readOnce = ["content-length", "transfer-encoding", "upgrade"];
    const isRepeatable =
      /^(GET|HEAD)$/u.test(call.method) && readOnce.every((name) => call.headers?.[name] === undefined);
    return this.#withCallLimit(extension.place, call, () =>
      this.#sendWithRetry(extension, call, signal, begin, isRepeatable),
    );
  }

  async #sendWithRetry<T>(
    extension: Extension,
    call: Pick<ExtensionCall, "method" | "path" | "headers">,
    signal: AbortSignal,
    begin: (outgoing: ClientRequest) => Promise<T>,
    isRepeatable: boolean,
  ): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      const outgoing = await this.#openRequest(extension, call, signal);
      try {
        return await begin(outgoing);
      } catch (cause) {
        // The extension closed a reused keep-alive connection before it saw this request.
        const isStale = outgoing.reusedSocket && errorCodeOf(cause) === "ECONNRESET";
        if (!isRepeatable || !isStale || attempt > staleConnectionsMax) throw cause;
      }
    }
  }

  /** Opens an HTTPS request to the extension. Throws `ExtensionError` if it has no usable address. */
  async #openRequest(
    { place, caBundle = "", insecureSkipTLSVerify = false, isAnywhere = false, client }: Extension,
    { method, path, headers }: Pick<ExtensionCall, "method" | "path" | "headers">,
    signal: AbortSignal,
  ): Promise<ClientRequest> {
    try {
      if (this.#transport === undefined) throw new Error("this server cannot connect to webhooks or aggregated APIs");
      const root = extensionBaseUrl(place);
      this.#turns += 1;
      const target =
        place.type === "service"
          ? { ...(await serviceAddress(this.#objects, place, this.#turns)), serverName: root.hostname }
          : { host: root.hostname.replace(/^\[|\]$/gu, ""), port: Number(root.port || httpsPort) };
      return this.#transport.request({
        ...target,
        ...(caBundle !== "" && { caPem: Buffer.from(caBundle, "base64").toString() }),
        isInsecure: insecureSkipTLSVerify,
        isAnywhere,
        ...(client !== undefined && { client }),
        method,
        path: pathWithin(root, path),
        headers: { host: root.host, ...headers },
        signal,
      });
    } catch (cause) {
      throw new ExtensionError("unavailable", requestText(place, { method, path }), messageOf(cause), { cause });
    }
  }

  /** Runs `action` within the extension's concurrency limit. Throws `ExtensionError` at the limit. */
  async #withCallLimit<T>(place: ExtensionPlace, call: RequestLine, action: () => Promise<T>): Promise<T> {
    const key = place.type === "service" ? `${place.namespace}/${place.name}:${place.port}` : place.url;
    const underWay = this.#underWay.get(key) ?? 0;
    if (underWay >= this.#callsMax) {
      const message = `${underWay} requests are waiting for its answer; try again`;
      throw new ExtensionError("busy", requestText(place, call), message);
    }
    this.#underWay.set(key, underWay + 1);
    try {
      return await action();
    } finally {
      const left = (this.#underWay.get(key) ?? 1) - 1;
      if (left === 0) this.#underWay.delete(key);
      else this.#underWay.set(key, left);
    }
  }
}

type RequestLine = Pick<ExtensionCall, "method" | "path">;

/** Resolves when the answer begins. Throws `ExtensionError` for a failed connection. */
export async function awaitResponse(outgoing: ClientRequest): Promise<IncomingMessage> {
  const answered = Promise.withResolvers<IncomingMessage>();
  outgoing.once("response", answered.resolve);
  // Keep this listener, because the connection may also fail after the response has begun.
  outgoing.on("error", answered.reject);
  return answered.promise;
}

/** Reads the response body; undefined if it exceeds `bytesMax`. */
async function readResponseBody(response: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    // Leaving the loop closes the connection.
    if (bytes > bytesMax) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function asExtensionError(cause: unknown, request: string): ExtensionError {
  if (cause instanceof ExtensionError) return cause;
  return new ExtensionError("unavailable", request, failureText(cause), { cause });
}

function pathWithin({ pathname }: URL, path: string): string {
  return `${pathname.replace(/\/$/u, "")}${path}`;
}

/** Formats a request as Go's HTTP client does at the start of its errors. */
function requestText(place: ExtensionPlace, { method, path }: RequestLine): string {
  const verb = `${method.slice(0, 1)}${method.slice(1).toLowerCase()}`;
  const root = place.type === "service" ? `https://${place.name}.${place.namespace}.svc:${place.port}` : place.url;
  return `${verb} ${JSON.stringify(`${root.replace(/\/$/u, "")}${path}`)}`;
}

function errorCodeOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}
