/** Compares a file with its entry in a release's signed list. */
import { createHash } from "node:crypto";
import { stat } from "node:fs/promises";
import { TerminalError } from "#lib/errors.ts";
import { readLargeFile } from "#platform/host/large-files.ts";
import type { ReleaseFile } from "../contract/release-list.ts";

/** Throws `TerminalError` unless the file's size and hash match. `onChunk` gets the bytes before that is known. */
export async function requireListedFile(
  path: string,
  file: ReleaseFile,
  signal: AbortSignal,
  onChunk?: (chunk: Uint8Array) => Promise<void>,
): Promise<void> {
  const { size } = await stat(path);
  if (size !== file.size)
    throw new TerminalError(`${file.name} has ${size} bytes instead of ${file.size}: copy the release again`);
  const hash = createHash("sha256");
  for await (const chunk of readLargeFile(path, signal)) {
    hash.update(chunk);
    await onChunk?.(chunk);
  }
  if (hash.digest("hex") !== file.sha256)
    throw new TerminalError(`${file.name} was changed after the release was signed: copy the release again`);
}
