/** Proxies HTTP/1.1 requests to a pod over its board's streams, without following redirects or caching. */
import { type ClientRequest, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { pipeline } from "node:stream";
import { connect as tlsConnect } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import { messageOf } from "#lib/errors.ts";
import { BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";
import type { Backend } from "./backend.ts";
import { boardSocket } from "./board-socket.ts";
import { createLinkRewriters } from "./page-links.ts";
import { forwardedHeaders, returnedHeaders, rewriteLinkForProxy } from "./proxy-headers.ts";

export interface ProxiedRequest {
  readonly request: IncomingMessage;
  /** The proxy's path for the backend's root. */
  readonly prefix: string;
  /** Path and query, as the backend shall see them. */
  readonly target: string;
  readonly signal: AbortSignal;
}

/** Opens a connection to the backend and writes the request's head on it. Throws `ApiError` (503). */
export async function openBackendRequest(
  boards: BoardStreams,
  backend: Backend,
  { request, prefix, target, signal }: ProxiedRequest,
  upgrade?: string,
): Promise<ClientRequest> {
  const { board, namespace, pod, uid, port, scheme } = backend;
  const stream = await boards
    .open(board, { type: "connect", namespace, pod, uid, port }, signal)
    .catch((thrown: unknown) => {
      throw thrown instanceof BoardStreamError ? backendUnreachableError(thrown) : thrown;
    });
  const socket = boardSocket(stream);
  // A pod's certificate is not checked: the connection through its board identifies the pod.
  const secured =
    scheme === "https" ? tlsConnect({ socket, rejectUnauthorized: false, ALPNProtocols: ["http/1.1"] }) : socket;
  socket.on("error", () => secured.destroy());
  const headers = forwardedHeaders(request, backend, prefix);
  return httpRequest({
    createConnection: () => secured,
    method: request.method ?? "GET",
    path: target,
    headers: upgrade === undefined ? headers : { ...headers, connection: "Upgrade", upgrade },
    setHost: false,
    signal,
  });
}

/** Relays the backend's response. Throws `ApiError` (503) if it fails before the response begins. */
export async function proxyRequest(
  outgoing: ClientRequest,
  backend: Backend,
  proxied: ProxiedRequest,
  response: ServerResponse,
) {
  const answered = Promise.withResolvers<IncomingMessage>();
  outgoing.on("response", answered.resolve);
  outgoing.on("error", (error) => answered.reject(backendUnreachableError(error)));
  proxied.request.pipe(outgoing);
  const incoming = await answered.promise;
  return async () => {
    const headers = returnedHeaders(incoming, backend, proxied.prefix);
    const links = createLinkRewriters(incoming, (link) => rewriteLinkForProxy(link, backend, proxied.prefix));
    // Drop these headers if links are rewritten: the page's length changes, and it is no longer compressed.
    const { "content-length": _, "content-encoding": __, ...changed } = headers;
    response.writeHead(incoming.statusCode ?? 502, links === undefined ? headers : changed);
    const ended = new Promise<void>((resolve) => response.once("close", resolve));
    response.once("close", () => outgoing.destroy());
    // If the backend's response breaks off, the client's does too.
    pipeline([incoming, ...(links ?? []), response], () => {});
    await ended;
  };
}

export function backendUnreachableError(error: unknown): ApiError {
  return ApiError.serviceUnavailable(`error trying to reach service: ${messageOf(error)}`);
}
