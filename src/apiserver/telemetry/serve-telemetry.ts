/** Serves the public topics over WebSocket at `/mqtt`, after a check of the page's origin and of the Host header. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import type { Logger } from "#lib/logger.ts";
import { clientIdentity } from "../authentication/authenticate.ts";
import { toErrorStatus } from "../error-reply.ts";
import { refuseUpgrade } from "../streams/upgrade-answer.ts";
import { acceptWebSocket, negotiateWebSocket, refuseForeignOrigin } from "../streams/websocket/accept-websocket.ts";

const telemetryPath = "/mqtt";

/** The size limit of incoming messages; small, because readers only send subscriptions. */
const messageBytesMax = 32 * 1024;
const keepAliveProbeMs = 60_000;

export interface TelemetryConnections {
  /** Starts serving a connection. Returns false if there are too many already. */
  connect(stream: Duplex, certified: () => Identity | undefined): boolean;
}

export interface TelemetryService {
  readonly connections: TelemetryConnections;
  /** Whether a Host header names this voter. */
  readonly isOwnHost: (host: string) => boolean;
}

export function isTelemetryPath(url = ""): boolean {
  return url === telemetryPath || url.startsWith(`${telemetryPath}?`);
}

/** Serves an upgrade to MQTT; never rejects. On failure, sends an error and closes the connection. */
export async function upgradeToTelemetry(
  { connections, isOwnHost }: TelemetryService,
  [request, socket, head]: readonly [IncomingMessage, Socket, Buffer],
  log: Logger,
): Promise<void> {
  socket.on("error", () => socket.destroy());
  try {
    refuseForeignHost(request, isOwnHost);
    refuseForeignOrigin(request);
    const protocol = negotiateWebSocket(request, ["mqtt"]);
    const { createWebSocketStream } = await import("../streams/websocket/ws-package.ts");
    const webSocket = await acceptWebSocket(request, socket, head, protocol, { maxPayload: messageBytesMax });
    if (webSocket === undefined) return;
    socket.setKeepAlive(true, keepAliveProbeMs);
    const stream = createWebSocketStream(webSocket);
    stream.on("error", (error) => log.debug("reader lost", { reason: error.message }));
    const certified = () => (socket instanceof TLSSocket ? clientIdentity(socket) : undefined);
    if (!connections.connect(stream, certified)) webSocket.close(1013, "too many readers at once; try again");
  } catch (thrown) {
    const { code, status } = toErrorStatus(thrown, log);
    refuseUpgrade(socket, code, status);
  }
}

function refuseForeignHost({ headers: { host = "" } }: IncomingMessage, isOwnHost: (host: string) => boolean): void {
  if (isOwnHost(host)) return;
  throw ApiError.forbidden(
    { group: "", plural: "websocket" },
    "",
    `${host} is not a name of this voter: use the voter's address, or add the name with --server-name`,
  );
}
