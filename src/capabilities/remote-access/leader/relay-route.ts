/** Relays one route of a connection between the `bramble` command and a board. The voter does not read its frames. */
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { boardErrorToApi, statusError } from "#apiserver/streams/board-refusal.ts";
import type { ByteLink } from "#apiserver/streams/byte-link.ts";
import type { StreamSources, Upgrade } from "#apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "#apiserver/streams/websocket/accept-websocket.ts";
import { webSocketLink } from "#apiserver/streams/websocket/websocket-link.ts";
import { type BoardStream, BoardStreamError, streamRequestSchema } from "#protocol/board-stream.ts";
import { type AccessRequest, type AccessTarget, describeTarget } from "../contract/access-request.ts";

/** Opens a stream to the board, or throws `ApiError`. Returns a function that accepts and relays the WebSocket. */
export async function openRelay(
  { boards, objects, clock, log }: StreamSources,
  { board, type }: { readonly board: string; readonly type: AccessTarget["type"] },
  upgrade: Upgrade,
): Promise<() => Promise<void>> {
  const { socket, signal } = upgrade;
  const request = parseRequest(type, upgrade);
  const stream = await boards.open(board, request, signal).catch(async (thrown: unknown) => {
    if (!(thrown instanceof BoardStreamError)) throw thrown;
    // Throws 404 for a mistyped name, which must not look like a board that is offline.
    await objects.get(nodeResource, { namespace: "", name: board }, signal);
    throw thrown.reason === "NotFound" ? statusError(410, "Gone", thrown.message) : boardErrorToApi(thrown);
  });
  const { action, user, from, target } = request;
  if (action !== "check") log.info("remote access", { action, user, from, board, target: describeTarget(target) });
  return async () => {
    const webSocket = await acceptWebSocket(upgrade.request, socket, upgrade.head, "");
    if (webSocket !== undefined) {
      const client = webSocketLink(webSocket, clock);
      // Forwarding fails only when one side has disconnected, and the other side notices that by itself.
      forwardToBoard(client, stream).catch(() => {});
      await forwardToClient(stream, client).catch(() => {});
      client.end();
    }
    stream.close();
  };
}

function parseRequest(type: AccessTarget["type"], { protocol, query, user, socket }: Upgrade): AccessRequest {
  const { data } = streamRequestSchema.safeParse({
    type: "remoteAccess",
    target: { type, host: query.get("host"), port: Number(query.get("port")) },
    action: query.get("action"),
    id: query.get("id"),
    user,
    from: socket.remoteAddress?.replace(/^::ffff:/u, "") ?? "",
  });
  if (protocol === "websocket" && data?.type === "remoteAccess") return data;
  throw ApiError.badRequest(`this path serves only the WebSocket of \`bramble ${type}\`, and the request is invalid`);
}

async function forwardToBoard(client: ByteLink, stream: BoardStream): Promise<void> {
  for await (const bytes of client.read()) await stream.write(0, bytes);
  stream.finish(0);
}

async function forwardToClient(stream: BoardStream, client: ByteLink): Promise<void> {
  for await (const bytes of stream.read(0)) await client.write([bytes]);
}
