import { ApiError } from "../../api/api-error.ts";
import { hostOf } from "../../lib/endpoint.ts";
import { UsageError } from "../../lib/errors.ts";
import type { Board } from "../../platform/board/board.ts";
import { HttpsTransport } from "../../platform/host/clients/https-transport.ts";

/**
 * Posts a request to each voter in turn with the board's certificate, and returns the first success. `brokers` look
 * like `10.99.0.2:8883`. Throws at once on a 403, and otherwise the last voter's error.
 */
export async function askVoters(
  { identity, credentials }: Pick<Board, "identity"> & { readonly credentials: Pick<Board["credentials"], "current"> },
  brokers: readonly string[],
  { path, body }: { readonly path: string; readonly body: unknown },
  signal: AbortSignal,
): Promise<unknown> {
  let refusal: unknown = new UsageError("no other voter is known: restore a snapshot with `bramble snapshot restore`");
  for (const broker of brokers) {
    const server = `${hostOf(broker)}:${identity.ports.api}`;
    const transport = new HttpsTransport({ server, ...credentials.current });
    try {
      const reply = await transport.request({ method: "POST", path, body }, signal);
      if (reply.status < 400) return reply.body;
      throw ApiError.fromReply(reply.status, reply.body);
    } catch (error) {
      signal.throwIfAborted();
      if (isFinalRefusal(error)) throw error;
      refusal = error;
    } finally {
      transport.close();
    }
  }
  throw refusal;
}

/** Whether every other voter would refuse the request too. */
export function isFinalRefusal(error: unknown): boolean {
  return error instanceof ApiError && error.code === 403;
}
