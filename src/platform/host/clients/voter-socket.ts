/** Opens a WebSocket to a voter of the fleet, as the user of a kubeconfig. */
import { Agent } from "node:https";
import WebSocket from "ws";
import { ApiError } from "../../../api/api-error.ts";
import { messageOf, UsageError } from "../../../lib/errors.ts";
import { parseJsonOrUndefined } from "../../../lib/parse-json.ts";
import { identityOf } from "../../pki/peer-identity.ts";
import type { KubeconfigUser } from "./read-kubeconfig.ts";

/**
 * Opens a WebSocket to `path` on `user.server`. Calls `onFailure` with an `ApiError` if the server refuses, and with a
 * `UsageError` if it does not answer.
 */
export function openVoterSocket(
  user: KubeconfigUser,
  path: string,
  protocols: readonly string[],
  onFailure: (error: Error) => void,
): WebSocket {
  const { server, caPem, certificatePem, keyPem, token } = user;
  const agent = new Agent({
    ca: caPem,
    ...(certificatePem !== undefined && { cert: certificatePem }),
    ...(keyPem !== undefined && { key: keyPem }),
    checkServerIdentity: (_host, certificate) =>
      identityOf(certificate)?.voterId === undefined ? new Error("it is not a voter of the fleet") : undefined,
  });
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

function toApiError(code: number, body: string): ApiError {
  return ApiError.fromReply(code, parseJsonOrUndefined(body) ?? body);
}
