/** Lets other parts of the board serve additional stream types, besides those of pods. */
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";

export type RequestOf<Type extends StreamRequest["type"]> = Extract<StreamRequest, { readonly type: Type }>;

/**
 * Serves one stream: calls `accept` and sends data, or throws `StreamRefusal`. The stream is closed when the promise
 * resolves. `signal` aborts when either side ends the stream.
 */
export type StreamServer<Request = StreamRequest> = (
  stream: StreamEndpoint,
  request: Request,
  signal: AbortSignal,
) => Promise<void>;

/** The servers by request type. The board refuses a type without a server. */
export type StreamServers = { readonly [Type in StreamRequest["type"]]?: StreamServer<RequestOf<Type>> };

/** Accepts the stream, and sends one text on channel 1. */
export async function replyWithText(stream: StreamEndpoint, text: string): Promise<void> {
  stream.accept();
  await stream.write(1, new TextEncoder().encode(text));
}

export function textServer(read: () => Promise<string>): StreamServer {
  return async (stream) => replyWithText(stream, await read());
}
