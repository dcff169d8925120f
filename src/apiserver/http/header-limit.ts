/** Limits the headers of requests, and refuses what is no HTTP with a `Status`. */
import { STATUS_CODES } from "node:http";
import type { Server } from "node:https";
import type { Duplex } from "node:stream";
import { ApiError } from "../../api/api-error.ts";

/** As Kubernetes: `kubectl exec` puts the whole command into the URL. */
const generousBytes = 1 << 20;
/** For the many connections that anybody may open: each could fill its limit. */
const plainBytes = 64 << 10;
/** Of the connections without a certificate of the fleet, so many have the generous limit at a time. */
const generousAnonymousMax = 32;

/** A client that is still sending would get a reset in place of the answer. */
const lingerMs = 2_000;

export function limitHeaders(server: Server): void {
  const limits = new WeakMap<Duplex, number>();
  let anonymous = 0;
  // Before Node's own listener, which gives the connection's parser the server's limit.
  server.prependListener("secureConnection", (socket) => {
    const isCounted = !socket.authorized && anonymous < generousAnonymousMax;
    if (isCounted) {
      anonymous += 1;
      socket.once("close", () => {
        anonymous -= 1;
      });
    }
    const maxHeaderSize = socket.authorized || isCounted ? generousBytes : plainBytes;
    limits.set(socket, maxHeaderSize);
    Object.assign(server, { maxHeaderSize });
  });
  server.on("clientError", ({ code }: NodeJS.ErrnoException, socket) => {
    const bytesMax = limits.get(socket);
    const isAnswering = Boolean(
      (socket as { readonly _httpMessage?: { readonly headersSent: boolean } })._httpMessage?.headersSent,
    );
    // The parser reports each further piece of the request.
    if (socket.writableEnded) return;
    if (bytesMax === undefined || !socket.writable || isAnswering) return void socket.destroy();
    socket.end(replyTo(code, bytesMax));
    setTimeout(() => socket.destroy(), lingerMs).unref();
  });
}

function replyTo(fault: string | undefined, bytesMax: number): string {
  const tooLong = `the URL and the headers have more than ${bytesMax >> 10} kB: send a long script on the standard input, as with kubectl exec -i`;
  const [code, message] =
    fault === "HPE_HEADER_OVERFLOW"
      ? [431, tooLong]
      : fault === "ERR_HTTP_REQUEST_TIMEOUT"
        ? [408, "the request did not arrive in time"]
        : [400, "the request is not valid HTTP"];
  const body = JSON.stringify({ ...ApiError.badRequest(message).toStatus(), code });
  const headers = `Connection: close\r\nContent-Type: application/json\r\nContent-Length: ${body.length}`;
  return `HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\n${headers}\r\n\r\n${body}`;
}
