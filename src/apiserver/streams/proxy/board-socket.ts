/** A stream's channel 0, such as a connection to a pod's port, as a Node.js socket, for HTTP. */
import { Duplex } from "node:stream";
import type { BoardStream } from "#protocol/board-stream.ts";
import { findStreamFailure } from "../board-refusal.ts";

export function boardSocket(stream: BoardStream): Duplex {
  const chunks = stream.read(0)[Symbol.asyncIterator]();
  return new Duplex({
    read() {
      void pushNextChunk(this, stream, chunks);
    },
    write(chunk: Uint8Array, _, done) {
      // The stream keeps the bytes in its queue, and the writer may reuse its buffer after `done`.
      stream.write(0, Buffer.from(chunk)).then(() => done(), done);
    },
    final(done) {
      stream.finish(0);
      done();
    },
    destroy(error, done) {
      stream.close();
      done(error);
    },
  });
}

async function pushNextChunk(socket: Duplex, stream: BoardStream, chunks: AsyncIterator<Uint8Array>): Promise<void> {
  try {
    const { done, value } = await chunks.next();
    if (done !== true) {
      socket.push(value);
      return;
    }
    const failure = await findStreamFailure(stream);
    if (failure === undefined) socket.push(null);
    else socket.destroy(new Error(failure));
  } catch (error) {
    socket.destroy(error instanceof Error ? error : new Error(String(error)));
  }
}
