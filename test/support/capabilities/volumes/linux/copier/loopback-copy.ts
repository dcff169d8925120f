/** A source and a target for tests and benchmarks, joined by a TCP connection on the loopback interface. */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import type {
  CopyLink,
  CopyResult,
  PassChecks,
  SendOptions,
  VolumeCopier,
} from "#capabilities/volumes/board/transfer/ports.ts";
import { assert } from "#lib/assert.ts";

export function linkOver(socket: Socket): CopyLink {
  socket.setNoDelay().on("error", () => {});
  return {
    [Symbol.asyncIterator]: () => socket[Symbol.asyncIterator](),
    write: (bytes) =>
      new Promise((resolve, reject) => socket.write(bytes, (error) => (error ? reject(error) : resolve()))),
    close: () => void socket.destroy(),
  };
}

export async function linkPair(): Promise<readonly [CopyLink, CopyLink]> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert(typeof address === "object" && address !== null, "a TCP server has a port");
  const near = linkOver(connect(address.port, "127.0.0.1"));
  const [far] = await once(server, "connection");
  server.close();
  return [near, linkOver(far)];
}

export interface CopyOptions extends Partial<SendOptions> {
  readonly checks?: PassChecks;
  /** Wraps the source's link. */
  readonly through?: (link: CopyLink) => CopyLink;
}

/** Waits for both sides, and returns how each ended. */
export async function tryCopy(copier: VolumeCopier, source: string, place: string, options: CopyOptions = {}) {
  const [near, far] = await linkPair();
  const { signal } = new AbortController();
  const [sent, received] = await Promise.allSettled([
    copier.send(source, options.through?.(near) ?? near, {
      whilePaused: (lastPass) => lastPass(),
      mayBeEmpty: false,
      signal,
      ...options,
    }),
    copier.receive(place, far, signal, options.checks),
  ]);
  return { sent, received };
}

/** The source's result, with the target's findings. */
export async function copy(...args: Parameters<typeof tryCopy>): Promise<CopyResult> {
  const { sent, received } = await tryCopy(...args);
  if (sent.status === "rejected") throw sent.reason;
  if (received.status === "rejected") throw received.reason;
  const { findings } = received.value;
  return { ...sent.value, ...(findings && { findings }) };
}
