import type { Duplex } from "node:stream";

/** Reads a connection to its end, and leaves it open for the answer: Node's own iterator would destroy it there. */
export async function* readHalfOpen(socket: Duplex): AsyncGenerator<Buffer, void> {
  try {
    yield* socket.iterator({ destroyOnReturn: false });
  } finally {
    if (!socket.readableEnded) socket.destroy();
  }
}
