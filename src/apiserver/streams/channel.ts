import type { BoardStream } from "#protocol/board-stream.ts";

/** One stream of a client's connection, independent of the protocol. */
export interface Channel {
  /** Yields the client's bytes until it ends the channel or disconnects. Call it only once. */
  read(): AsyncIterable<Uint8Array>;
  /** Sends bytes. Resolves when there is space for more; rejects if the client is gone. */
  write(bytes: Uint8Array): Promise<void>;
  /** Ends the sending direction. */
  finish(): void;
  /** Discards all bytes from the client. */
  discardInput(): void;
  /** Aborts when the client has given the channel up, or is gone. */
  readonly gone: AbortSignal;
}

/** Forwards a client's bytes to channel 0 of a board's stream. Never rejects: the stream's end reports any error. */
export async function forwardToBoard(stream: BoardStream, channel: Channel): Promise<void> {
  try {
    for await (const bytes of channel.read()) await stream.write(0, bytes);
    stream.finish(0);
  } catch {
    channel.discardInput();
  }
}
