/** Sends JSON as it is read from the store, no faster than its client takes it. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { createGzip } from "node:zlib";
import pLimit, { type LimitFunction } from "p-limit";
import type { Clock } from "#lib/clock.ts";
import { nextTurn } from "../next-turn.ts";
import type { Piece, WrittenJson } from "../rendering/written-json.ts";
import { gzipBytesMin, gzipLevel, type HttpReply, replyHeaders, sendReply, takesGzip } from "./send-reply.ts";
import { drainsWithin, writeBytesMax, writeParts } from "./write-parts.ts";

/** A client that reads nothing for this long is disconnected if others wait; otherwise after three times as long. */
const timeoutMs = 10_000;
const timeoutTimes = 3;

/** The limit of unsent bytes: about forty list pieces, or one of the largest objects. */
const heldBytesMax = 2 * 1024 * 1024;

interface Held {
  readonly bytes: Uint8Array;
}

/**
 * Limits the response bytes that clients have not received yet: at the limit, reading from the store pauses. Slow
 * clients are disconnected only when other requests wait for that space.
 */
export class ResponseBudget {
  readonly #reads: LimitFunction;
  readonly #held = new Set<Held>();
  #heldBytes = 0;
  readonly #waiting: (() => void)[] = [];

  /** `readsAtOnce` limits concurrent reads. They may exceed the memory limit, as a size is known only after its read. */
  constructor(readsAtOnce: number) {
    this.#reads = pLimit(readsAtOnce);
  }

  /** Whether a read waits for space. */
  get hasWaitingReads(): boolean {
    return this.#waiting.length > 0;
  }

  /** Calls `read` once there is space. The result takes up space until `release` is called with it. */
  async readWithinBudget<Part extends Held>(read: () => Promise<Part>): Promise<Part> {
    const hasToWait = this.#reads.activeCount === this.#reads.concurrency;
    return this.#reads(async () => {
      // Yield to the event loop between reads, above all for heartbeats.
      if (hasToWait) await nextTurn();
      while (this.#heldBytes >= heldBytesMax) await new Promise<void>((resolve) => this.#waiting.push(resolve));
      const part = await read();
      this.#held.add(part);
      this.#heldBytes += part.bytes.length;
      return part;
    });
  }

  /** Frees the space that `part` takes. A second call does nothing. */
  release(part: Held): void {
    if (!this.#held.delete(part)) return;
    this.#heldBytes -= part.bytes.length;
    for (const resume of this.#waiting.splice(0)) resume();
  }
}

/** Separate memory budgets for lists and for single objects, so that single objects do not wait for lists. */
export class ResponseBudgets {
  readonly lists = new ResponseBudget(2);
  readonly objects = new ResponseBudget(16);
}

export interface Outgoing {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The status and headers of the reply. */
  readonly head: Omit<HttpReply, "body">;
  readonly budget: ResponseBudget;
  readonly clock: Clock;
}

/** Sends a short response, or returns a function that streams a long one. Throws if the first read fails. */
export async function sendPieces(to: Outgoing, { pieces }: WrittenJson): Promise<(() => Promise<void>) | undefined> {
  const { request, response, head, budget } = to;
  const reading = pieces[Symbol.asyncIterator]();
  const first = await budget.readWithinBudget(() => readNextPiece(reading, response));
  const { bytes, isLast } = first;
  // The budget is released if the client leaves, or is refused because too many streams are open.
  response.once("close", () => budget.release(first));
  if (response.destroyed) budget.release(first);
  if (!isLast || bytes.length > writeBytesMax) {
    const isPacked = (!isLast || bytes.length >= gzipBytesMin) && takesGzip(request);
    return () => sendAll(first, reading, isPacked, to);
  }
  budget.release(first);
  await sendReply(request, response, { ...head, body: bytes });
  return undefined;
}

async function readNextPiece(reading: AsyncIterator<Piece>, sink: Writable): Promise<Piece> {
  if (sink.destroyed) return { bytes: new Uint8Array(), isLast: true };
  const { done, value } = await reading.next();
  if (done === true) throw new Error("an answer ends with its last piece");
  return value;
}

async function sendAll(first: Piece, reading: AsyncIterator<Piece>, isPacked: boolean, to: Outgoing): Promise<void> {
  const { response, head, budget } = to;
  if (!response.destroyed)
    response.writeHead(head.status, { ...replyHeaders(head), ...(isPacked && { "content-encoding": "gzip" }) });
  const sink = isPacked ? gzipInto(response) : response;
  for (let part = first; ; part = await budget.readWithinBudget(() => readNextPiece(reading, response))) {
    try {
      await writeParts(sink, part.bytes, () => waitForClient(sink, to));
      if (part.isLast) sink.end();
      await waitForClient(sink, to);
    } finally {
      budget.release(part);
    }
    if (part.isLast) break;
  }
  await reading.return?.();
}

/** Waits until the client has read most of the written data. A stalled client is disconnected, and may retry. */
async function waitForClient(sink: Writable, { budget, clock }: Outgoing): Promise<void> {
  for (let times = 1; sink.writableLength > writeBytesMax && !sink.destroyed; times += 1) {
    const isMoving = await drainsWithin(sink, timeoutMs, clock);
    if (!isMoving && (budget.hasWaitingReads || times === timeoutTimes)) sink.destroy();
  }
}

/** Returns a gzip stream into the response. If either stream fails or closes early, the other is destroyed. */
function gzipInto(response: ServerResponse): Writable {
  const gzip = createGzip({ level: gzipLevel });
  response.once("close", () => gzip.destroy());
  gzip.once("close", () => {
    if (!gzip.readableEnded) response.destroy();
  });
  gzip.on("error", () => response.destroy());
  gzip.pipe(response);
  return gzip;
}
