/** A two-way byte connection, independent of its transport. */
import type { Socket } from "node:net";
import type { Writable } from "node:stream";

export interface ByteLink {
  /** Queues the parts at once, in order; resolves when there is space for more. Rejects when the link is closed. */
  write(parts: readonly Uint8Array[]): Promise<void>;
  /** Yields the peer's bytes until it finishes, with backpressure. Call it only once. */
  read(): AsyncIterable<Uint8Array>;
  /** Ends writing. The peer has some time to read everything and close before it is disconnected. */
  end(): void;
  /** Closes at once, discarding unsent data. */
  destroy(): void;
}

/** How long an ended connection may stay idle before it is destroyed. */
const lingerMs = 5000;

export class LinkClosedError extends Error {
  override readonly name = "LinkClosedError";
}

/** Wraps a socket as a `ByteLink`. `head` holds the bytes that were already read from the socket. */
export function socketLink(socket: Socket, head: Uint8Array): ByteLink {
  socket.on("error", () => socket.destroy());
  if (head.length > 0) socket.unshift(head);
  // One shared wait for all writers, so that a full socket costs the same however many wait for it.
  let draining: Promise<void> | undefined;
  return {
    async write(parts) {
      if (!socket.writable) throw new LinkClosedError("the connection is closed");
      socket.cork();
      let hasSpace = true;
      for (const part of parts) hasSpace = socket.write(part);
      socket.uncork();
      if (hasSpace) return;
      draining ??= waitUntilDrained(socket).finally(() => {
        draining = undefined;
      });
      await draining;
    },
    read: () => readSocket(socket),
    end: () => socket.setTimeout(lingerMs, () => socket.destroy()),
    destroy: () => socket.destroy(),
  };
}

/** Yields the socket's bytes until the connection closes or breaks. */
async function* readSocket(socket: Socket): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks: AsyncIterable<Uint8Array> = socket.iterator({ destroyOnReturn: false });
  try {
    yield* chunks;
  } catch {
    // Ignore the error: for the reader, a broken connection is simply the end of the data.
  }
}

/** Resolves when the write buffer is empty; rejects if the connection closes first. */
export function waitUntilDrained(socket: Writable): Promise<void> {
  return new Promise((resolve, reject) => {
    const onDrain = () => {
      socket.off("close", onClose);
      resolve();
    };
    const onClose = () => {
      socket.off("drain", onDrain);
      reject(new LinkClosedError("the connection is closed"));
    };
    if (socket.destroyed) return onClose();
    socket.once("drain", onDrain);
    socket.once("close", onClose);
  });
}
