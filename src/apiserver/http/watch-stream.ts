/** Writes a watch to its client, one JSON object a line, no faster than the client reads. */
import type { ServerResponse } from "node:http";
import type { ApiWatchEvent } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { drainOrDestroy, writeParts } from "./write-parts.ts";

/** The cache's size limit: a few of the largest objects, or hundreds of usual ones. */
const keptBytesMax = 2 * 1024 * 1024;

/** A watch event as a line of JSON. */
export interface EventLine {
  readonly text: Buffer;
  /** The same line framed as an HTTP chunk (RFC 9112, section 7.1). */
  readonly chunk: Buffer;
}

/** Watch events as lines of JSON, cached because many clients get the same change within moments. */
export class EventLines {
  /** The cached lines by object and event type, oldest first. */
  readonly #kept = new Map<unknown, Map<ApiWatchEvent["type"], EventLine>>();
  #keptBytes = 0;

  lineOf(event: ApiWatchEvent): EventLine {
    const { type, object } = event;
    const known = this.#kept.get(object)?.get(type);
    if (known !== undefined) return known;
    const line = lineOfText(`${JSON.stringify(event)}\n`);
    this.#cacheLine(object, type, line);
    return line;
  }

  #cacheLine(object: unknown, type: ApiWatchEvent["type"], line: EventLine): void {
    const lines = this.#kept.getOrInsertComputed(object, () => new Map());
    lines.set(type, line);
    this.#keptBytes += line.chunk.length;
    for (const [oldest, itsLines] of this.#kept) {
      if (this.#keptBytes <= keptBytesMax) return;
      this.#kept.delete(oldest);
      for (const { chunk } of itsLines.values()) this.#keptBytes -= chunk.length;
    }
  }
}

function lineOfText(text: string): EventLine {
  const size = `${Buffer.byteLength(text).toString(16)}\r\n`;
  const chunk = Buffer.from(`${size}${text}\r\n`);
  return { text: chunk.subarray(size.length, -2), chunk };
}

/** Shared by all watches of this process, because they send the same events. */
const lines = new EventLines();
const lastChunk = "0\r\n\r\n";

/**
 * Streams watch events until they end, or the client is gone or stuck. The response buffers at most its high-water mark
 * and one event; further events wait in the store, which limits their number.
 */
export async function writeWatchStream(
  response: ServerResponse,
  events: AsyncIterable<ApiWatchEvent>,
  clock: Clock,
): Promise<void> {
  response.writeHead(200, { "content-type": "application/json", "cache-control": "no-cache, private" });
  response.flushHeaders();
  // Write ready-made HTTP chunks, which all clients share, instead of Node's own. HTTP 1.0 has no chunks.
  const { chunkedEncoding } = response;
  response.chunkedEncoding = false;
  for await (const event of events) {
    if (response.destroyed) return;
    const { text, chunk } = lines.lineOf(event);
    await writeParts(response, chunkedEncoding ? chunk : text, () => drainOrDestroy(response, clock));
  }
  response.end(chunkedEncoding ? lastChunk : undefined);
}
