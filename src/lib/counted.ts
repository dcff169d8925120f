/** Passes the chunks on, and calls `onChunk` before each one with the bytes so far. */
export async function* countBytes(
  chunks: AsyncIterable<Uint8Array>,
  onChunk: (sum: number, chunk: Uint8Array) => void,
): AsyncIterable<Uint8Array> {
  let sum = 0;
  for await (const chunk of chunks) {
    sum += chunk.length;
    onChunk(sum, chunk);
    yield chunk;
  }
}
