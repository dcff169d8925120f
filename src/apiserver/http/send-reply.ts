/** Sends a JSON response with its length, compressed if it is large. */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { constants, gzip } from "node:zlib";
import { isPlainObject } from "#api/meta/schema.ts";
import { textOfWritten } from "../storage/object-codec.ts";
import { acceptsGzip } from "./accept.ts";
import { waitForDrain, writeBytesMax, writeParts } from "./write-parts.ts";

/** The smallest body that is compressed, as in Kubernetes. For smaller ones, compressing costs more than it saves. */
export const gzipBytesMin = 128 * 1024;
export const gzipLevel = constants.Z_BEST_SPEED;

/** A client that reads nothing of a long reply for this long is disconnected. */
const stallMsMax = 30_000;

export const jsonType = "application/json";

/** Header space is limited. If all warnings together exceed the first limit, each is cut to the second. */
const warningsLengthMax = 4096;
const warningLengthMax = 256;

export interface HttpReply {
  readonly status: number;
  readonly contentType: string;
  readonly body: Uint8Array;
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

/** Builds a JSON reply. A `Status` with a retry time also sets the `Retry-After` header. */
export function apiReply(status: number, body: unknown): HttpReply {
  const retryAfter = retryAfterSeconds(body);
  return {
    status,
    contentType: jsonType,
    body: Buffer.from(`${bodyText(body)}\n`),
    headers: retryAfter === undefined ? {} : { "retry-after": String(retryAfter) },
  };
}

function bodyText(body: unknown): string {
  return (isPlainObject(body) && textOfWritten(body)) || JSON.stringify(body);
}

function retryAfterSeconds(body: unknown): unknown {
  if (!isPlainObject(body) || body["kind"] !== "Status" || !isPlainObject(body["details"])) return undefined;
  return body["details"]["retryAfterSeconds"];
}

/** Adds Warning headers, which clients print without failing (RFC 7234, section 5.5; code 299). */
export function withWarnings<Reply extends Omit<HttpReply, "body">>(
  reply: Reply,
  warnings: readonly string[] = [],
): Reply {
  if (warnings.length === 0) return reply;
  const warning = truncateWarnings(warnings).map((text) => `299 - "${escapeHeaderText(text)}"`);
  return { ...reply, headers: { ...reply.headers, warning } };
}

/** Shortens and drops warnings if together they are too long, as Kubernetes does. */
function truncateWarnings(texts: readonly string[]): readonly string[] {
  const total = texts.reduce((sum, { length }) => sum + length, 0);
  if (total <= warningsLengthMax) return texts;
  return texts.map((text) => text.slice(0, warningLengthMax)).slice(0, warningsLengthMax / warningLengthMax);
}

/** Escapes text for a quoted header value, which cannot contain line breaks. */
function escapeHeaderText(text: string): string {
  return text.replace(/[^\x20-\x7e]+/g, " ").replace(/["\\]/g, "\\$&");
}

export function textReply(status: number, text: string): HttpReply {
  return { status, contentType: "text/plain; charset=utf-8", body: Buffer.from(text) };
}

/** Sends the reply, unless the client has disconnected. */
export async function sendReply(request: IncomingMessage, response: ServerResponse, reply: HttpReply): Promise<void> {
  const isPacked = reply.headers?.["content-encoding"] !== undefined;
  const isWorthIt = !isPacked && reply.body.length >= gzipBytesMin && takesGzip(request);
  const packed = isWorthIt ? await compress(reply.body) : undefined;
  const body = packed ?? reply.body;
  if (response.destroyed) return;
  const head: OutgoingHttpHeaders = { "content-length": body.length };
  if (packed !== undefined) head["content-encoding"] = "gzip";
  response.writeHead(reply.status, Object.assign(head, replyHeaders(reply)));
  if (request.method === "HEAD") response.end();
  else if (body.length <= writeBytesMax) response.end(body);
  else {
    response.setTimeout(stallMsMax, () => response.destroy());
    await writeParts(response, body, () => waitForDrain(response));
    response.end();
  }
}

export function replyHeaders({ contentType, headers }: Omit<HttpReply, "body">) {
  return {
    "content-type": contentType,
    "cache-control": "no-cache, private",
    vary: "accept, accept-encoding",
    ...headers,
  };
}

export function takesGzip(request: IncomingMessage): boolean {
  return acceptsGzip(getHeader(request, "accept-encoding"));
}

export function compress(bytes: Uint8Array, level = gzipLevel): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    gzip(bytes, { level }, (error, packed) => (error === null ? resolve(packed) : reject(error)));
  });
}

function getHeader(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name];
  return Array.isArray(value) ? value.join(",") : value;
}
