/**
 * Answers a request whose body is too large while the client is still sending. Closing a connection with unread data
 * resets it, and the client then loses the answer. So the rest is read and dropped first, within limits (RFC 9112 §9.6).
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Clock } from "#lib/clock.ts";
import { bodyBytesMax } from "./request-limits.ts";
import { type HttpReply, replyHeaders } from "./send-reply.ts";

const lingerMsMax = 5_000;
const droppedBytesMax = 4 * bodyBytesMax;

/** Sends the whole response at once, and delays only the closing of the connection. */
export function refuseUpload(request: IncomingMessage, response: ServerResponse, reply: HttpReply, clock: Clock): void {
  response.writeHead(reply.status, {
    "content-length": reply.body.length,
    connection: "close",
    ...replyHeaders(reply),
  });
  response.write(reply.body);
  response.once(
    "close",
    clock.after(lingerMsMax, () => response.end()),
  );
  let droppedBytes = 0;
  request.on("data", (chunk: Buffer) => {
    droppedBytes += chunk.length;
    if (droppedBytes > droppedBytesMax) request.pause();
  });
  request.once("end", () => response.end()).resume();
}
