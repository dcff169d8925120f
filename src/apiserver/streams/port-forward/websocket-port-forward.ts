/** Port forwarding over a WebSocket: one connection for each port in the query, for the life of the socket. */
import { ApiError } from "#api/api-error.ts";
import type { WebSocketChannels } from "../websocket/websocket-channels.ts";
import { type ForwardedPod, forwardConnection } from "./forward-connection.ts";
import { parsePort } from "./parse-port.ts";

const portsMax = 64;
const portBytes = 2;

/** Parses the query parameter `ports`. Throws `ApiError` (400) if it is missing or invalid. */
export function parsePorts(query: URLSearchParams): readonly number[] {
  const texts = query.getAll("ports").flatMap((each) => each.split(","));
  if (texts.length === 0) throw ApiError.badRequest("query parameter `ports` is required: name at least one port");
  if (texts.length > portsMax) throw ApiError.badRequest(`at most ${portsMax} ports can be forwarded at a time`);
  return texts.map((text) => {
    const port = parsePort(text);
    if (port === undefined)
      throw ApiError.badRequest(`ports: ${JSON.stringify(text)} is not a port between 1 and 65535`);
    return port;
  });
}

/** Forwards each port over two channels, data and then errors. Resolves when all connections have ended. */
export async function forwardOverWebSocket(
  pod: ForwardedPod,
  ports: readonly number[],
  channels: WebSocketChannels,
): Promise<void> {
  const connections = ports.map(async (port, index) => {
    const data = channels.channel(2 * index);
    const error = channels.channel(2 * index + 1);
    // The first message of every channel has the number of its port.
    const named = new Uint8Array(portBytes);
    new DataView(named.buffer).setUint16(0, port, true);
    await Promise.all([data.write(named), error.write(named)]).catch(() => {});
    await forwardConnection(pod, port, { data, error, hasHalfClose: false });
  });
  await Promise.all(connections);
}
