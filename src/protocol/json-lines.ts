/** Writes and reads streams that carry one JSON value a line. */
import { concatenate } from "#lib/byte-arrays.ts";

export function encodeJsonLine(value: unknown): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(value)}\n`);
}

/**
 * Parses a stream with one JSON value per line. Ignores an incomplete last line. Throws `SyntaxError` for invalid JSON,
 * and `RangeError` for a line longer than `lineBytesMax`.
 */
export async function* readJsonLines(stream: AsyncIterable<Uint8Array>, lineBytesMax: number): AsyncIterable<unknown> {
  let pending: Uint8Array[] = [];
  let pendingBytes = 0;
  for await (const chunk of stream) {
    let start = 0;
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      const last = chunk.subarray(start, end);
      const line = new TextDecoder().decode(pending.length === 0 ? last : concatenate([...pending, last]));
      pending = [];
      pendingBytes = 0;
      start = end + 1;
      if (line.trim() !== "") yield JSON.parse(line);
    }
    const rest = chunk.subarray(start);
    pendingBytes += rest.length;
    if (pendingBytes > lineBytesMax) throw new RangeError(`a line is longer than ${lineBytesMax} bytes`);
    if (rest.length > 0) pending.push(rest);
  }
}
