/** Relays an image upload between the client and the receiving board (`contract/image-upload.ts`). */
import { ApiError } from "#api/api-error.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import type { ByteLink } from "#apiserver/streams/byte-link.ts";
import type { StreamSources, Upgrade } from "#apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "#apiserver/streams/websocket/accept-websocket.ts";
import { webSocketLink } from "#apiserver/streams/websocket/websocket-link.ts";
import type { BoardStream } from "#protocol/board-stream.ts";

/** Opens a stream to the board, or throws `ApiError`. Returns a function that accepts and relays the WebSocket. */
export async function openImageUpload(
  { boards, clock }: StreamSources,
  board: string,
  { request, socket, head, protocol, signal }: Upgrade,
): Promise<() => Promise<void>> {
  if (protocol !== "websocket") throw ApiError.badRequest("images are loaded over a WebSocket");
  const stream = await boards.open(board, { type: "imageUpload" }, signal).catch((thrown: unknown) => {
    throw toApiError(thrown);
  });
  return async () => {
    const webSocket = await acceptWebSocket(request, socket, head, "");
    if (webSocket !== undefined) {
      const client = webSocketLink(webSocket, clock);
      // Forwarding fails only when one side has disconnected, and the other side notices that by itself.
      forwardRequests(client, stream).catch(() => {});
      await forwardAnswers(stream, client).catch(() => {});
      client.end();
    }
    stream.close();
  };
}

async function forwardRequests(client: ByteLink, stream: BoardStream): Promise<void> {
  for await (const bytes of client.read()) await stream.write(0, bytes);
  stream.finish(0);
}

async function forwardAnswers(stream: BoardStream, client: ByteLink): Promise<void> {
  for await (const bytes of stream.read(1)) await client.write([bytes]);
  const end = await stream.ended;
  if (end.type === "failed") await client.write([Buffer.from(`${JSON.stringify({ failure: end.message })}\n`)]);
}
