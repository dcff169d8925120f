export interface EngineFrame {
  readonly channel: 1 | 2;
  readonly bytes: Uint8Array;
  /** Set if this is the engine's own error message. */
  readonly isFailure?: true;
}

const frameHeaderBytes = 8;
const stderr = 2;
const failure = 3;

/** Takes the 8-byte frame headers out of the engine's combined stdout and stderr (Engine API, "Stream format"). */
export class FrameReader {
  #pending: Uint8Array = new Uint8Array(0);

  /** Adds a chunk, and returns the frames that are now complete. */
  addChunk(chunk: Uint8Array): EngineFrame[] {
    const bytes = this.#pending.length === 0 ? chunk : Buffer.concat([this.#pending, chunk]);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const frames: EngineFrame[] = [];
    let at = 0;
    while (at + frameHeaderBytes <= bytes.length) {
      const end = at + frameHeaderBytes + view.getUint32(at + 4);
      if (end > bytes.length) break;
      frames.push({
        channel: bytes[at] === stderr ? 2 : 1,
        bytes: bytes.subarray(at + frameHeaderBytes, end),
        ...(bytes[at] === failure && { isFailure: true }),
      });
      at = end;
    }
    this.#pending = bytes.subarray(at);
    return frames;
  }
}

export async function* demultiplex(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<EngineFrame> {
  const reader = new FrameReader();
  for await (const chunk of chunks) yield* reader.addChunk(chunk);
}
