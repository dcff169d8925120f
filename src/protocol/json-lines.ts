/** Writes and reads streams that carry one JSON value a line. */
import { concatenate } from "../lib/byte-arrays.ts";

export function jsonLine(value: unknown): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(value)}\n`);
}

/**
 * The JSON values of a stream that carries one a line. A last line without its newline was cut off and is left out.
 * Throws `SyntaxError` for a line that is no JSON, and `RangeError` for one of more than `lineBytesMax`.
 */
export async function* jsonLines(stream: AsyncIterable<Uint8Array>, lineBytesMax: number): AsyncIterable<unknown> {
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
