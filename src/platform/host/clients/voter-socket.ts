/** Opens a WebSocket to a voter of the fleet, as a board or as the user of a kubeconfig. */
import type { Duplex } from "node:stream";
import WebSocket, { createWebSocketStream } from "ws";
import { ApiError } from "#api/api-error.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import type { KubeconfigUser } from "./read-kubeconfig.ts";
import { VoterAgent, type VoterAgentOptions } from "./voter-agent.ts";

/**
 * Opens a WebSocket to `path` on `user.server`. Calls `onFailure` with an `ApiError` if the server refuses, and with a
 * `UsageError` if it does not answer.
 */
export function openVoterSocket(
  user: VoterAgentOptions & Pick<KubeconfigUser, "server" | "token">,
  path: string,
  protocols: readonly string[],
  onFailure: (error: Error) => void,
): WebSocket {
  const { server, token } = user;
  const agent = new VoterAgent(user);
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const socket = new WebSocket(new URL(path, server.replace(/^https/, "wss")), [...protocols], { agent, headers });
  socket.on("unexpected-response", (_, response) => {
    let body = "";
    response.setEncoding("utf8").on("data", (text: string) => {
      body += text;
    });
    response.on("end", () => onFailure(toApiError(response.statusCode ?? 0, body)));
  });
  socket.on("error", (cause) =>
    onFailure(new UsageError(`${server} does not answer (${messageOf(cause)})`, { cause })),
  );
  return socket;
}

/** Like `openVoterSocket`, as a stream of bytes. Its errors show in `opened`, and later in its reads and writes. */
export function openVoterStream(
  user: Parameters<typeof openVoterSocket>[0],
  path: string,
): { readonly stream: Duplex; readonly opened: Promise<void> } {
  const { promise: opened, resolve, reject } = Promise.withResolvers<void>();
  const socket = openVoterSocket(user, path, [], reject).once("open", resolve);
  return { stream: createWebSocketStream(socket, { allowHalfOpen: false }).on("error", () => {}), opened };
}

function toApiError(code: number, body: string): ApiError {
  return ApiError.fromReply(code, parseJsonOrUndefined(body) ?? body);
}
