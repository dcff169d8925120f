import { ApiError } from "#api/api-error.ts";
import { UsageError } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";

/**
 * Posts a request to each voter in turn with the board's certificate, and returns the first success. `brokers` look
 * like `10.99.0.2:8883`. Throws at once on a 403, and otherwise the last voter's error.
 */
export async function askVoters(
  {
    identity,
    credentials,
    directory,
  }: Pick<Board, "identity" | "directory"> & { readonly credentials: Pick<Board["credentials"], "current"> },
  brokers: readonly string[],
  { path, body }: { readonly path: string; readonly body: unknown },
  signal: AbortSignal,
): Promise<unknown> {
  // Imported late, because a plain board seldom asks the API.
  const { listApiWays } = await import("#platform/host/api-ways.ts");
  const { HttpsTransport } = await import("#platform/host/clients/https-transport.ts");
  let refusal: unknown = new UsageError("no other voter is known: restore a snapshot with `bramble snapshot restore`");
  for (const { server, kind } of listApiWays(brokers, await directory.readVoterNames(), identity.ports.api)) {
    const transport = new HttpsTransport({ server, isProxied: kind === "proxy", ...credentials.current });
    try {
      const reply = await transport.request({ method: "POST", path, body }, signal);
      if (reply.status < 400) return reply.body;
      throw ApiError.fromReply(reply.status, reply.body);
    } catch (error) {
      signal.throwIfAborted();
      if (isFinalRefusal(error)) throw error;
      // A voter's answer says more than a way that is closed.
      if (error instanceof ApiError || !(refusal instanceof ApiError)) refusal = error;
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
