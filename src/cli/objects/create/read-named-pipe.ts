/** Reads a named pipe. A plain `open` would wait for ever if no program writes to it. */
import * as fs from "node:fs";
import { hasErrorCode } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";

const writerWaitMs = 5_000;
const pauseMs = 20;

/** Throws as `readUserFile` does. A program that has opened the pipe may take any time. */
export function readNamedPipe(path: string, bytesMax: number): Uint8Array {
  let hasWriter = false;
  const openSync = () => fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
  const readSync = (descriptor: number, buffer: Uint8Array, offset: number, length: number): number => {
    for (let waitedMs = 0; hasWriter || waitedMs < writerWaitMs; waitedMs += pauseMs) {
      try {
        // Without a writer, a pipe reads as ended.
        const count = fs.readSync(descriptor, buffer, offset, length, null);
        hasWriter ||= count > 0;
        if (hasWriter) return count;
      } catch (error) {
        if (!hasErrorCode(error, "EAGAIN")) throw error;
        hasWriter = true;
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
    throw new Error("it is a pipe that no program writes to: start that program first");
  };
  return readUserFile({ openSync, readSync, fstatSync: fs.fstatSync, closeSync: fs.closeSync }, path, bytesMax);
}
