/** Downloads a file from a web server. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { unescape as decoded } from "node:querystring";
import { pipeline } from "node:stream";
import { createBrotliDecompress, createUnzip } from "node:zlib";
import { FetchError } from "#agent/ports/images.ts";
import { messageOf } from "#lib/errors.ts";
import { basicAuthorization, type Exchange, followRedirects, sendHttpRequest, streamBody } from "./http-exchange.ts";
import { createProxyAgent } from "./proxy-agent.ts";

export interface Download {
  readonly status: number;
  readonly statusText: string;
  readonly headers: IncomingHttpHeaders;
  /** Undefined unless the status means success. */
  readonly body: AsyncIterable<Uint8Array> | undefined;
}

const redirectsMax = 20;

/** Starts a download. Credentials in `url` are not sent to other origins. `downloadFailure` describes its errors. */
export async function download(
  url: URL,
  limits: Pick<Exchange, "stallMs" | "signal">,
  headers = {},
): Promise<Download> {
  const options = { ...limits, who: "the server" };
  let authorization = url.username && basicAuthorization(decoded(url.username), decoded(url.password));
  const ask = ({ origin, pathname, search }: URL) => {
    if (origin !== url.origin) authorization = "";
    const login = authorization && { authorization };
    const usual = { "user-agent": "bramble", accept: "*/*", "accept-encoding": "gzip" };
    return sendHttpRequest(new URL(origin + pathname + search), {
      ...options,
      agent: createProxyAgent(new URL(origin)),
      headers: { ...usual, ...headers, ...login },
    });
  };
  const response = await followRedirects(await ask(url), url, { ...options, redirectsMax }, ask);
  const { statusCode: status = 0, statusMessage: statusText = "" } = response;
  if (status >= 300) response.destroy();
  return {
    status,
    statusText,
    headers: response.headers,
    body: status < 300 ? decodeBody(response, options) : undefined,
  };
}

/** The reason for a failed download, using the system's error message if there is one. */
export function downloadFailure(thrown: unknown): string {
  if (!(thrown instanceof FetchError)) return messageOf(thrown);
  if (thrown.cause !== undefined)
    return messageOf(thrown.cause).replace(/^(aborted|socket hang up)$/, "other side closed");
  return thrown.failure === "unreachable" ? "the server sends nothing" : thrown.message;
}

function decodeBody(response: IncomingMessage, options: Exchange): AsyncIterable<Uint8Array> {
  async function* copyChunks(): AsyncGenerator<Buffer> {
    for await (const chunk of streamBody(response, options)) yield Buffer.from(chunk);
  }
  // Decompress if needed: an object store sends a file in its upload encoding, whatever the request accepts.
  const encoding = response.headers["content-encoding"]?.toLowerCase() ?? "";
  if (!["gzip", "x-gzip", "deflate", "br"].includes(encoding)) return copyChunks();
  // The pipeline's reader receives any error.
  return pipeline(copyChunks, encoding === "br" ? createBrotliDecompress() : createUnzip(), () => {});
}
