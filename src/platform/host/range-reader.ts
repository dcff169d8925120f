import { Buffer } from "node:buffer";
import { readSync } from "node:fs";

/** Reads exactly `length` bytes at an offset into a new buffer, or throws. */
export type ReadRange = (at: number, length: number) => Buffer;

/** Returns a reader for an open file. `path` names the file in errors. */
export function rangeReader(descriptor: number, path: string): ReadRange {
  return (at, length) => {
    const bytes = Buffer.allocUnsafeSlow(length);
    for (let done = 0; done < length;) {
      const count = readSync(descriptor, bytes, done, length - done, at + done);
      if (count === 0) throw new Error(`${path} is incomplete`);
      done += count;
    }
    return bytes;
  };
}
