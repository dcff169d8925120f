/** Relays one connection between a board and another board's blob service (`contract/blob-relay.ts`). */
import { ApiError } from "#api/api-error.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import type { ByteLink } from "#apiserver/streams/byte-link.ts";
import type { StreamSources, Upgrade } from "#apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "#apiserver/streams/websocket/accept-websocket.ts";
import { webSocketLink } from "#apiserver/streams/websocket/websocket-link.ts";
import type { BoardStream } from "#protocol/board-stream.ts";

/** Half of a voter's streams, so that logs and shells work during a rollout. */
const relaysMax = 64;
const retrySeconds = 5;
let relayCount = 0;

/** Opens a stream to the holder, or throws `ApiError`. Returns a function that accepts and relays the WebSocket. */
export async function openBlobRelay(
  { boards, clock }: StreamSources,
  holder: string,
  { request, socket, head, protocol, query, user, signal }: Upgrade,
): Promise<() => Promise<void>> {
  if (protocol !== "websocket") throw ApiError.badRequest("blobs are relayed over a WebSocket");
  // The holder checks the proofs for private blobs against this name.
  const from = query.get("from") ?? "";
  if (user !== `system:node:${from}`)
    throw ApiError.forbidden({ group: "", plural: "nodes" }, from, "only that board may fetch blobs in its name");
  if (relayCount >= relaysMax)
    throw ApiError.tooManyRequests(`the voter relays ${relaysMax} downloads already`, retrySeconds);
  signal.throwIfAborted();
  relayCount += 1;
  signal.addEventListener("abort", () => (relayCount -= 1), { once: true });
  const stream = await boards.open(holder, { type: "blobs", from }, signal).catch((thrown: unknown) => {
    throw toApiError(thrown);
  });
  return async () => {
    const webSocket = await acceptWebSocket(request, socket, head, "");
    if (webSocket !== undefined) {
      const asker = webSocketLink(webSocket, clock);
      // Forwarding fails only when one side has disconnected. The asking board then resumes its download.
      forwardRequest(asker, stream).catch(() => {});
      await forwardResponse(stream, asker).catch(() => {});
      asker.end();
    }
    stream.close();
  };
}

async function forwardRequest(asker: ByteLink, stream: BoardStream): Promise<void> {
  for await (const bytes of asker.read()) await stream.write(0, bytes);
}

async function forwardResponse(stream: BoardStream, asker: ByteLink): Promise<void> {
  for await (const bytes of stream.read(0)) await asker.write([bytes]);
}
