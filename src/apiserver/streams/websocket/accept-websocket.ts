/** Accepts a WebSocket: chooses the protocol, checks the origin, and bounds the size of messages. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { WebSocket } from "ws";
import { ApiError } from "#api/api-error.ts";

/** The size limit of a message, which is buffered until complete. Clients mostly send 32 to 64 KiB at a time. */
const messageBytesMax = 4 * 1024 * 1024;
/** The time for a client to read the rest of a stream, such as `kubectl exec … | less`. Unread bytes are lost after it. */
const closeMsMax = 60 * 60 * 1000;

interface WebSocketLimits {
  readonly maxPayload: number;
  /** In milliseconds; 30 s by default. */
  readonly closeTimeout?: number;
}

/** Picks the client's first subprotocol that is in `served`; the last served one if the client offers none. */
export function negotiateWebSocket<P extends string>(request: IncomingMessage, served: readonly P[]): P {
  const offered = offeredProtocols(request);
  const chosen = offered.map((offer) => served.find((each) => each === offer)).find((each) => each !== undefined);
  const fallback = offered.length === 0 ? served.at(-1) : undefined;
  const protocol = chosen ?? fallback;
  if (protocol === undefined) {
    throw ApiError.badRequest(
      `unable to upgrade: no WebSocket protocol in common: client supports [${offered.join(" ")}], server accepts [${served.join(" ")}]`,
    );
  }
  return protocol;
}

/** Refuses cross-origin pages, which would use the browser's client certificate. Throws `ApiError` (403). */
export function refuseForeignOrigin({ headers }: IncomingMessage): void {
  const { origin, host = "" } = headers;
  if (origin === undefined || hostOf(origin) === host.toLowerCase()) return;
  throw ApiError.forbidden(
    { group: "", plural: "websocket" },
    "",
    `web pages from ${origin} may not open streams on this server`,
  );
}

/** Headers that identify a browser: each browser sends one with a WebSocket, and pages cannot remove them. */
const browserHeaders = ["accept-language", "sec-fetch-mode", "sec-fetch-site"];

/**
 * Like `refuseForeignOrigin`, but only for browsers. Other programs present their certificate on purpose, and Go's
 * WebSocket package makes them send some origin.
 */
export function refuseForeignPage(request: IncomingMessage): void {
  const { headers } = request;
  const isBrowser =
    browserHeaders.some((name) => headers[name] !== undefined) || /^mozilla\//iu.test(headers["user-agent"] ?? "");
  if (isBrowser) refuseForeignOrigin(request);
}

/** Completes the WebSocket handshake. If it is malformed, sends the client an error and returns undefined. */
export async function acceptWebSocket(
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
  protocol: string,
  limits: WebSocketLimits = { maxPayload: messageBytesMax, closeTimeout: closeMsMax },
): Promise<WebSocket | undefined> {
  const { WebSocketServer } = await import("./ws-package.ts");
  if (socket.destroyed) return undefined;
  // Compression is off, because a small compressed message can expand to a huge one.
  const server = new WebSocketServer({ noServer: true, clientTracking: false, perMessageDeflate: false, ...limits });
  // Handle the subprotocol header here, because `ws` refuses Kubernetes' protocol name with a slash.
  const isOffered = request.headers["sec-websocket-protocol"] !== undefined;
  const { "sec-websocket-protocol": _, ...headers } = request.headers;
  request.headers = headers;
  if (isOffered) server.on("headers", (lines) => lines.push(`Sec-WebSocket-Protocol: ${protocol}`));
  return new Promise((resolve) => {
    server.on("wsClientError", (error, refused) => {
      refused.end(`HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n${error.message}\n`);
      resolve(undefined);
    });
    socket.once("close", () => resolve(undefined));
    server.handleUpgrade(request, socket, head, resolve);
  });
}

function offeredProtocols({ headers }: IncomingMessage): readonly string[] {
  const offered = (headers["sec-websocket-protocol"] ?? "").split(",").map((each) => each.trim());
  return offered.filter((each) => each !== "");
}

/** The subprotocol in which a browser's page sends its token, because it cannot set the header. */
const bearerPrefix = "base64url.bearer.authorization.k8s.io.";

/** Moves a token from the subprotocols to the `Authorization` header, and removes it from the former. */
export function adoptBearerProtocol(request: IncomingMessage): void {
  const offered = offeredProtocols(request);
  const others = offered.filter((each) => !each.startsWith(bearerPrefix));
  const token = offered.find((each) => each.startsWith(bearerPrefix))?.slice(bearerPrefix.length);
  if (token === undefined) return;
  request.headers["sec-websocket-protocol"] = others.join(", ");
  request.headers.authorization ??= `Bearer ${Buffer.from(token, "base64url").toString()}`;
}

function hostOf(origin: string): string | undefined {
  return URL.parse(origin)?.host;
}
