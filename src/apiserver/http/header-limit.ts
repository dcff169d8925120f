/** Limits the size of request headers, and answers malformed HTTP with a `Status`. */
import { STATUS_CODES } from "node:http";
import type { Server } from "node:https";
import type { Duplex } from "node:stream";
import { ApiError } from "#api/api-error.ts";

/** The same limit as in Kubernetes: `kubectl exec` puts the whole command into the URL. */
const largeLimitBytes = 1 << 20;
/** The header limit for further connections without a certificate, so that they cannot use up the memory. */
const smallLimitBytes = 64 << 10;
/** How many connections without a certificate of the fleet may have the higher limit at a time. */
const largeAnonymousMax = 32;

/** Delay before closing. Without it, a client that is still sending would get a TCP reset instead of the response. */
const lingerMs = 2_000;

export function limitHeaders(server: Server): void {
  const limits = new WeakMap<Duplex, number>();
  let anonymous = 0;
  // Runs before Node's own listener, which passes the server's limit to the connection's parser.
  server.prependListener("secureConnection", (socket) => {
    const isCounted = !socket.authorized && anonymous < largeAnonymousMax;
    if (isCounted) {
      anonymous += 1;
      socket.once("close", () => {
        anonymous -= 1;
      });
    }
    const maxHeaderSize = socket.authorized || isCounted ? largeLimitBytes : smallLimitBytes;
    limits.set(socket, maxHeaderSize);
    Object.assign(server, { maxHeaderSize });
  });
  server.on("clientError", ({ code }: NodeJS.ErrnoException, socket) => {
    const bytesMax = limits.get(socket);
    const isAnswering = Boolean(
      (socket as { readonly _httpMessage?: { readonly headersSent: boolean } })._httpMessage?.headersSent,
    );
    // The parser reports an error again for each further chunk of the request.
    if (socket.writableEnded) return;
    if (bytesMax === undefined || !socket.writable || isAnswering) return void socket.destroy();
    socket.end(formatParserErrorReply(code, bytesMax));
    setTimeout(() => socket.destroy(), lingerMs).unref();
  });
}

function formatParserErrorReply(fault: string | undefined, bytesMax: number): string {
  const tooLong = `the URL and the headers have more than ${bytesMax >> 10} kB: send a long script on the standard input, as with bramble exec -i`;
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
