/** Sends a log to a client, either as an HTTP response body or as WebSocket messages. */

import type { ServerResponse } from "node:http";
import type { WebSocket } from "ws";
import { ApiError } from "#api/api-error.ts";
import { waitUntilDrained } from "../byte-link.ts";
import type { Upgrade } from "../upgrade.ts";
import { acceptWebSocket, negotiateWebSocket } from "../websocket/accept-websocket.ts";
import { type LogClient, type LogSources, openLog } from "./serve-log.ts";

/** The WebSocket subprotocols for logs; the last one is the default. */
const protocols = ["base64.binary.k8s.io", "binary.k8s.io"] as const;
const normalClosure = 1000;
const serverFailure = 1011;

/** Opens a log, and returns a function that streams it over a WebSocket. Throws `ApiError`. */
export async function openWebSocketLog(
  sources: LogSources,
  place: { readonly namespace: string; readonly pod: string },
  { request, socket, head, query, protocol, signal }: Upgrade,
): Promise<() => Promise<void>> {
  if (protocol !== "websocket") throw ApiError.badRequest("read a log with a plain request or over a WebSocket");
  const chosen = negotiateWebSocket(request, protocols);
  const write = await openLog(sources, { ...place, query, signal });
  return async () => {
    const webSocket = await acceptWebSocket(request, socket, head, chosen);
    if (webSocket !== undefined) await write(webSocketLogClient(webSocket, chosen === "base64.binary.k8s.io"));
  };
}

function webSocketLogClient(socket: WebSocket, isBase64: boolean): LogClient {
  socket.on("error", () => socket.terminate());
  const send = (bytes: Uint8Array) =>
    new Promise<void>((resolve) => {
      const message = isBase64 ? Buffer.from(bytes).toString("base64") : bytes;
      // Ignore send errors: `isGone` reports a disconnected client.
      socket.send(message, { binary: !isBase64 }, () => resolve());
    });
  return {
    get isGone() {
      return socket.readyState !== socket.OPEN;
    },
    write: send,
    end: () => socket.close(normalClosure),
    fail: (lastWords) => void send(Buffer.from(lastWords)).then(() => socket.close(serverFailure)),
  };
}

/** Creates a log client for an HTTP response. The headers are sent at once, even if the log is still empty. */
export function httpLogClient(response: ServerResponse): LogClient {
  response.writeHead(200, { "content-type": "text/plain", "cache-control": "no-cache, private" });
  response.flushHeaders();
  return {
    get isGone() {
      return response.destroyed;
    },
    async write(bytes) {
      if (!response.write(bytes)) await waitUntilDrained(response).catch(() => {});
    },
    end: () => response.end(),
    // Write the message for people, then break the connection so that programs see an error.
    fail: (lastWords) => response.write(lastWords, () => response.destroy()),
  };
}
