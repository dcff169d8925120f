/**
 * Reads a TCP connection into one buffer, and lets the kernel batch slowly arriving data. Node's HTTP client wakes up
 * for each packet instead, and leaves a buffer for each to the garbage collector.
 */
import { connect, type TcpNetConnectOpts } from "node:net";
import { trickleBytes } from "#agent/ports/images.ts";
import { delay, startDeadline } from "#lib/clock.ts";
import { systemClock } from "../host/system-clock.ts";
import { type Exchange, timeoutError, toFetchError } from "./http-exchange.ts";

const bufferBytes = 256 * 1024;
/** After a read shorter than this, the next read waits for more data. */
const shortBytes = 32 * 1024;
const gatherMs = 50;

/** Sends `request`, and yields the response until the server closes. Throws `FetchError` or the signal's reason. */
export async function* readSocket(
  place: TcpNetConnectOpts,
  request: string,
  { who, stallMs, signal }: Exchange,
): AsyncIterable<Uint8Array> {
  const buffer = Buffer.allocUnsafeSlow(bufferBytes);
  let read = Promise.withResolvers<number>();
  let end: { readonly error?: unknown } | undefined;
  const callback = (bytes: number) => {
    read.resolve(bytes);
    return false;
  };
  const finish = (error?: unknown) => {
    end ??= { error };
    read.resolve(0);
  };
  const socket = connect({ ...place, signal, onread: { buffer, callback } });
  socket.on("error", finish).on("end", finish).write(request);
  let waitedMs = 0;
  let trickled = 0;
  let totalBytes = 0;
  try {
    for (;;) {
      const startMs = performance.now();
      const cancel = startDeadline(systemClock, Math.max(0, stallMs - waitedMs), () => finish(timeoutError(who)));
      const bytes = end === undefined ? await read.promise : 0;
      cancel();
      if (bytes === 0) break;
      [waitedMs, trickled, totalBytes] = [waitedMs + performance.now() - startMs, trickled + bytes, totalBytes + bytes];
      if (trickled >= trickleBytes) [waitedMs, trickled] = [0, 0];
      read = Promise.withResolvers();
      yield buffer.subarray(0, bytes);
      // Short responses, such as manifests, are read without a delay.
      if (bytes < shortBytes && totalBytes > shortBytes) await delay(systemClock, gatherMs, signal);
      socket.resume();
    }
    signal.throwIfAborted();
    if (end?.error !== undefined) throw toFetchError(who, end.error);
  } finally {
    socket.destroy();
  }
}
