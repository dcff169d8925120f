/**
 * Transfers blobs between boards as plain HTTP over the mesh. WireGuard encrypts and authenticates the traffic. `GET
 * /v1/blobs/<digest>/offer[?claim]` returns an `Offer` as JSON; `?claim` reserves the download. `GET
 * /v1/blobs/<digest>?from=<byte>` streams the bytes, even during their download. `POST /v1/blobs/<digest>/doubt` makes
 * the board verify its blob. `POST /v1/blobs/<digest>/difference` takes one of `contract/difference-requests.ts`, and
 * `&product=<digest>` after `from` reads its result.
 */

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { addAbortSignal, type Duplex } from "node:stream";
import { z } from "zod";
import { FetchError } from "#agent/ports/images.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import {
  type Exchange,
  readLimitedBody,
  sendHttpRequest,
  streamBody,
  writeChunk,
} from "#platform/http/http-exchange.ts";
import { readSocket } from "#platform/http/read-socket.ts";
import type { BlobQuestion, BlobService, Chunks, Neighbours, Peer } from "../board/ports.ts";
import { differenceAnswerSchema, holdAnswerMs } from "../contract/difference-requests.ts";
import { blobSchema } from "../contract/image-upload.ts";

export const blobPort = 10_060;

const proofsHeader = "bramble-proofs";
const proofsMax = 16;
const answerMs = 3_000;
/** The timeout for a stalled peer. It exceeds the registry timeout, so the downloading board gives up first. */
const stallMs = 15_000;
/** The timeout for a client that stops reading, as after a power cut. It is long: rate-limited clients also pause. */
const unreadMsMax = 60_000;
/** The slowest uplink over which the description of a base still arrives: 64 kbit/s. */
const slowBytesAMs = 8;
const requestMsMax = 15 * 60_000;
const connectionsMax = 256;
const headBytesMax = 4_096;
const offerSchema = z.object({
  bytes: z.int().min(0),
  state: z.enum(["fetching", "claiming", "idle"]),
  isBusy: z.boolean(),
  isRebuilding: z.boolean().optional(),
  standIn: blobSchema.optional(),
});

/** Returns a connection to the peer's blob service, or undefined if the mesh is to be used. Throws `FetchError`. */
export type OpenRelay = (peer: Peer, signal: AbortSignal) => Promise<Duplex | undefined>;

/** Creates the client for other boards' blob servers. `ownAddress` returns this board's mesh address. */
export function meshNeighbours(
  ownAddress: () => string | undefined,
  port = blobPort,
  openRelay?: OpenRelay,
): Neighbours {
  const send = async (peer: Peer, { digest, proofs }: BlobQuestion, rest: string, given: Sending) => {
    const headers = { [proofsHeader]: proofs.slice(0, proofsMax).join(" ") };
    const relay = await openRelay?.(peer, given.signal);
    const route = relay ? { createConnection: () => relay } : { agent: false, localAddress: ownAddress() };
    const options = { ...given, who: peer.name, headers, ...route };
    return {
      options,
      response: await sendHttpRequest(new URL(`http://${peer.address}:${port}/v1/blobs/${digest}${rest}`), options),
    };
  };
  return {
    async ask(peer, question, isReserving, signal) {
      const sent = await send(peer, question, `/offer${isReserving ? "?claim" : ""}`, {
        signal,
        stallMs: answerMs,
      }).catch(ignoreRefusedConnection);
      if (sent === undefined) return undefined;
      const body = await readLimitedBody(sent.response, sent.options, 1_000);
      return sent.response.statusCode === 200 ? offerSchema.parse(JSON.parse(body.toString())) : undefined;
    },
    async *read(peer, question, from, signal) {
      const proofs = question.proofs.slice(0, proofsMax).join(" ");
      const product = question.product === undefined ? "" : `&product=${question.product}`;
      const request = `GET /v1/blobs/${question.digest}?from=${from}${product} HTTP/1.0\r\n${proofsHeader}: ${proofs}\r\n\r\n`;
      const localAddress = ownAddress();
      const place = { host: peer.address, port, ...(localAddress !== undefined && { localAddress }) };
      try {
        const relay = await openRelay?.(peer, signal);
        const exchange = { who: peer.name, stallMs, signal };
        const answer = relay ? readRelay(relay, request, exchange) : readSocket(place, request, exchange);
        yield* readResponseBody(answer, peer.name);
      } catch (thrown) {
        // Report every error as `unreachable`, because another board may still succeed.
        throw thrown instanceof FetchError ? new FetchError("unreachable", thrown.message, { cause: thrown }) : thrown;
      }
    },
    async askForDifference(peer, question, request, description, signal) {
      const line = `${JSON.stringify({ ...request, bytes: description?.length })}\n`;
      const body = Buffer.concat([Buffer.from(line), description ?? Buffer.alloc(0)]);
      const sending = { method: "POST", body, signal, stallMs: holdAnswerMs + stallMs + body.length / slowBytesAMs };
      const sent = await send(peer, question, "/difference", sending).catch(ignoreRefusedConnection);
      if (sent === undefined) return undefined;
      const answer = await readLimitedBody(sent.response, sent.options, 2_000);
      return sent.response.statusCode === 200 ? jsonAs(differenceAnswerSchema, answer) : undefined;
    },
    async reportWrongBytes(peer, question) {
      const sending = { method: "POST", signal: AbortSignal.timeout(answerMs), stallMs: answerMs };
      (await send(peer, question, "/doubt", sending).catch(() => undefined))?.response.destroy();
    },
  };
}

/** A refused connection means that the board has no blobs: it then runs no blob server. */
function ignoreRefusedConnection(thrown: unknown): undefined {
  if (!hasErrorCode(thrown, "ECONNREFUSED")) throw thrown;
}

/** Like `readSocket`, for a connection through a voter. */
function readRelay(relay: Duplex, request: string, exchange: Exchange): Chunks {
  addAbortSignal(exchange.signal, relay).write(request);
  return streamBody(relay, exchange);
}

/** Yields the body of an HTTP/1.0 response, which is not chunked and ends when the connection closes. */
async function* readResponseBody(answer: Chunks, board: string): Chunks {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of answer) {
    if (head === undefined) {
      yield chunk;
      continue;
    }
    head = Buffer.concat([head, chunk]);
    const end = head.indexOf("\r\n\r\n");
    if (end < 0 && head.length < headBytesMax) continue;
    if (end < 0 || !/^HTTP\/1\.. 200 /.test(head.toString("latin1", 0, 13)))
      throw new FetchError("unreachable", `${board} does not give it away (download refused): see bramble image list`);
    yield head.subarray(end + 4);
    head = undefined;
  }
}

interface Sending {
  readonly method?: string;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
  readonly stallMs: number;
}

export interface BlobListener extends Disposable {
  /** Serves a connection that a voter has relayed for the board with this mesh address. */
  adopt(connection: Duplex, address: string): void;
}

/** Starts the blob server, or rejects if it cannot listen. Disposing of the result ends all transfers. */
export async function serveBlobs(service: BlobService, address: string, port = blobPort): Promise<BlobListener> {
  const server = createServer({ headersTimeout: stallMs, requestTimeout: requestMsMax }, (request, response) => {
    handleBlobRequest(service, request, response).catch(() => response.destroy());
  });
  server.maxConnections = connectionsMax;
  server.timeout = unreadMsMax;
  server.listen(port, address);
  await once(server, "listening");
  return {
    adopt: (connection, remoteAddress) => server.emit("connection", Object.assign(connection, { remoteAddress })),
    [Symbol.dispose]() {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function handleBlobRequest(
  service: BlobService,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const [, digest, rest] = /^\/v1\/blobs\/(sha256:[0-9a-f]{64})(.*)$/.exec(request.url ?? "") ?? [];
  const address = request.socket.remoteAddress ?? "";
  const question = { digest: digest ?? "", proofs: String(request.headers[proofsHeader]).split(" ", proofsMax) };
  const [, from, product] = /^\?from=(\d{1,15})(?:&product=(sha256:[0-9a-f]{64}))?$/.exec(rest ?? "") ?? [];
  if (request.method === "POST" && rest === "/doubt") {
    response.writeHead(202).end();
    return service.reportWrongBytes(address, question);
  }
  if (request.method === "GET" && (rest === "/offer" || rest === "/offer?claim")) {
    const offer = await service.offer(address, question, rest !== "/offer");
    response.writeHead(offer === undefined ? 404 : 200).end(offer && JSON.stringify(offer));
    return;
  }
  if (request.method === "POST" && rest === "/difference") {
    const answer = await service.prepareDifference(address, question, request);
    response.writeHead(answer === undefined ? 404 : 200).end(answer && JSON.stringify(answer));
    return;
  }
  const gone = new AbortController();
  response.once("close", () => gone.abort(new Error("the board has closed the connection")));
  const isRead = request.method === "GET" && from !== undefined;
  const chunks = isRead ? await service.read(address, { ...question, product }, Number(from), gone.signal) : undefined;
  response.writeHead(chunks === undefined ? 404 : 200).flushHeaders();
  for await (const chunk of chunks ?? []) await writeChunk(response, chunk, gone.signal);
  response.end();
}
