/** Reads directories in which a running program makes and removes files, as LevelDB does at every checkpoint. */
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { hasErrorCode } from "../../src/lib/errors.ts";
import { pauseAfterCheck } from "../lab/wait-until.ts";

const restWaitMs = 60_000;

/** A line with path, size and time for everything below `directory`. An entry that vanishes meanwhile is left out. */
export function fileStamps(directory: string): string[] {
  return readdirSync(directory)
    .sort()
    .flatMap((name) => unlessVanished(() => stampsOf(join(directory, name))) ?? []);
}

/** Repeats `read` until nothing below `directory` changed while it ran, and returns that result. */
export async function readAtRest<T>(directory: string, read: () => T): Promise<T> {
  const deadline = performance.now() + restWaitMs;
  while (performance.now() < deadline) {
    const startMs = performance.now();
    const before = String(fileStamps(directory));
    const result = unlessVanished(() => ({ value: read() }));
    if (result !== undefined && String(fileStamps(directory)) === before) return result.value;
    await pauseAfterCheck(startMs, 50);
  }
  throw new Error(`files in ${directory} kept changing or missing for ${restWaitMs / 1_000} s`);
}

function stampsOf(path: string): string[] {
  const found = lstatSync(path);
  return [`${path} ${found.size} ${found.mtimeMs}`, ...(found.isDirectory() ? fileStamps(path) : [])];
}

function unlessVanished<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (hasErrorCode(thrown, "ENOENT")) return undefined;
    throw thrown;
  }
}
