/** Requests from one voter to the API of another, which may be off, or belong to another version of the fleet. */
import type { ApiReply, ApiRequest } from "#api/exchange.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { Board } from "#platform/board/board.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { findVoterAt } from "#platform/mqtt/probe-voter.ts";
import type { VoterId } from "#replication/ports.ts";

/** Less than the 10 s for which a voter without a majority holds a request. */
const answerMsMax = 5_000;

type Caller = Pick<Board, "identity" | "credentials">;

/** Returns the id of the voter on the machine of `broker`; undefined if none answers there. */
export function identifyVoter({ identity, credentials }: Caller, broker: string): Promise<VoterId | undefined> {
  return findVoterAt({ host: hostOf(broker), port: identity.ports.api }, credentials.current);
}

/** Sends a request to the machine of `broker`. Returns undefined if it gives no answer in time. */
export async function askVoter(
  { identity, credentials }: Caller,
  broker: string,
  request: ApiRequest,
): Promise<ApiReply | undefined> {
  const transport = new HttpsTransport({ server: `${hostOf(broker)}:${identity.ports.api}`, ...credentials.current });
  try {
    return await transport.request(request, AbortSignal.timeout(answerMsMax));
  } catch {
    return undefined;
  } finally {
    transport.close();
  }
}
