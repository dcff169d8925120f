import type { Writable } from "node:stream";
import type { Clock } from "#lib/clock.ts";

/** The largest single write. Node's TLS keeps as much memory per connection as its largest write took. */
export const writeBytesMax = 64 * 1024;

/** Writes bytes in parts, until done or `sink` is closed. Awaits `moves` whenever the buffer is full. */
export async function writeParts(sink: Writable, bytes: Uint8Array, moves: () => Promise<unknown>): Promise<void> {
  for (let at = 0; at < bytes.length && !sink.destroyed; at += writeBytesMax) {
    if (!sink.write(bytes.subarray(at, at + writeBytesMax))) await moves();
  }
}

/** A client that takes longer to read one buffer is disconnected, and may retry. */
const drainMsMax = 30_000;

/** Waits until `sink` drains or closes; destroys it if its reader is stuck. */
export async function drainOrDestroy(sink: Writable, clock: Clock): Promise<void> {
  if (!(await drainsWithin(sink, drainMsMax, clock))) sink.destroy();
}

/** Resolves with true once `sink` drains, finishes or closes, or with false after `ms`. */
export function drainsWithin(sink: Writable, ms: number, clock: Clock): Promise<boolean> {
  const { promise: late, resolve } = Promise.withResolvers<false>();
  const cancel = clock.after(ms, () => resolve(false));
  const moving = waitForDrain(sink).then(() => {
    cancel();
    return true;
  });
  return Promise.race([moving, late]);
}

/** Resolves once `sink` drains, finishes or closes. */
export function waitForDrain(sink: Writable): Promise<void> {
  if (sink.destroyed) return Promise.resolve();
  return new Promise((resolve) => {
    const end = () => {
      sink.off("drain", end).off("finish", end).off("close", end);
      resolve();
    };
    sink.once("drain", end).once("finish", end).once("close", end);
  });
}
