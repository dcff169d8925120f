/**
 * Requests that arrive while the voter starts. A read waits for a moment, because each retry would cost the starting voter
 * a TLS handshake. All others get 503 at once, so that their clients can turn to another voter.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { ApiError } from "#api/api-error.ts";
import { apiReply, sendReply } from "./send-reply.ts";

const waitMsMax = 2_000;
const waitingMax = 100;
const retrySeconds = 1;

export class EarlyRequests {
  readonly #timers = new Map<ServerResponse, NodeJS.Timeout>();

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (!isRead(request) || this.#timers.size >= waitingMax) return refuse(response);
    const giveUp = () => {
      this.#timers.delete(response);
      void refuse(response);
    };
    this.#timers.set(response, setTimeout(giveUp, waitMsMax).unref());
  }

  /** Passes on the waiting requests whose clients are still there. */
  handOver(handle: (request: IncomingMessage, response: ServerResponse) => void): void {
    for (const [response, timer] of this.#timers) {
      clearTimeout(timer);
      if (!response.req.socket.destroyed) handle(response.req, response);
    }
    this.#timers.clear();
  }
}

function isRead({ method, url = "", headers }: IncomingMessage): boolean {
  return method === "GET" && headers.upgrade === undefined && /^\/(api|openapi)/.test(url);
}

async function refuse(response: ServerResponse): Promise<void> {
  response.setHeader("connection", "close");
  const refusal = ApiError.serviceUnavailable("this voter is still starting; try again", retrySeconds).withDetails({
    isFleetUnavailable: true,
  });
  await sendReply(response.req, response, apiReply(refusal.code, refusal.toStatus()));
}
