/**
 * Reads a container's log from conmon's file. Podman's log API has times in whole seconds, and its follower loses lines
 * when the file is replaced.
 */

import { type FileHandle, open, stat } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { readLog } from "#agent/logs/log-file.ts";
import type { RuntimeLogOptions } from "#agent/ports/runtime.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { RotationWatch } from "../docker/rotation-watch.ts";
import { previousLogFile } from "./log-rotation.ts";

const pollMs = 100;
const chunkBytes = 64 * 1024;

/** Streams a container's log file. `hasEnded` returns true once nothing more will be written to it. */
export async function* readPodmanLog(
  path: string,
  options: RuntimeLogOptions,
  hasEnded: () => Promise<boolean>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let file = await open(path).catch(ignoreMissing);
  if (file === undefined) return;
  const first = file;
  await using previous = await open(previousLogFile(path)).catch(ignoreMissing);
  // During a rotation, both names are of one file.
  const isOther = previous !== undefined && (await previous.stat()).ino !== (await first.stat()).ino;
  async function* afterPrevious(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    if (isOther) yield* readChunksFrom(previous, 0);
    yield* chunks;
  }

  async function* followFile(current: FileHandle): AsyncGenerator<Uint8Array> {
    for (let position = 0; !signal.aborted;) {
      // Both checks come before the read, so that no later write is missed.
      const isLast = await hasEnded();
      const isReplaced = await wasFileReplaced(path, current);
      for await (const chunk of readChunksFrom(current, position)) {
        position += chunk.length;
        yield chunk;
      }
      if (isReplaced) {
        await current.close();
        [file, position] = [await open(path), 0];
        current = file;
      } else if (isLast) return;
      else await pause(pollMs);
    }
  }

  try {
    const written = () => afterPrevious(readChunksFrom(first, 0));
    using watch = options.follow ? new RotationWatch(path) : undefined;
    const isAfterGap = watch && ((time: string) => watch.isAfterGap(time));
    yield* readLog(written, { ...options, isAfterGap }, options.follow ? afterPrevious(followFile(first)) : written());
  } finally {
    await file.close();
  }
}

async function wasFileReplaced(path: string, file: FileHandle): Promise<boolean> {
  const named = await stat(path).catch(() => undefined);
  return named !== undefined && named.ino !== (await file.stat()).ino;
}

async function* readChunksFrom(file: FileHandle, start: number): AsyncGenerator<Uint8Array> {
  const { size } = await file.stat();
  for (let position = start; position < size;) {
    const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, size - position));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
