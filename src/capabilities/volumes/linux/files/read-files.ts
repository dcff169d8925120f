/** Lists and reads the files in a claim's directory, in bounded memory. */
import { type FileHandle, lstat, opendir } from "node:fs/promises";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { ignoreMissingPath } from "#lib/errors.ts";
import { withFreedBuffers } from "#platform/host/large-files.ts";
import {
  type FileEntry,
  type FileNoteOf,
  type FileRequestOf,
  listedEntriesMax,
} from "../../contract/files/file-messages.ts";
import { nameBytes, parseFilePath, pathText } from "../../contract/files/file-path.ts";
import { openToRead } from "../copier/open-tree.ts";
import {
  describeEntry,
  locateName,
  missingError,
  pathInFolder,
  reachEntry,
  versionOf,
  wrongKindError,
} from "./claim-tree.ts";

const chunkBytes = 128 * 1024;

export async function listFiles(
  directory: string,
  { path, after = "" }: FileRequestOf<"list">,
  signal: AbortSignal,
): Promise<FileNoteOf<"listed">> {
  await using stack = new AsyncDisposableStack();
  const { handle, entry } = await reachPath(directory, path, stack);
  if (entry.kind !== "folder") return { type: "listed", entry, entries: [], more: 0 };
  const { names, count } = await findFirstNames(handle, Buffer.from(nameBytes(after)), signal);
  const entries: FileEntry[] = [];
  for (const name of names) {
    const at = pathInFolder(handle, name);
    const stats = await lstat(at, { bigint: true }).catch(ignoreMissingPath);
    if (stats !== undefined) entries.push(await describeEntry(at, name, stats));
  }
  return { type: "listed", entry, entries, more: count - names.length };
}

/** Counts the names after `after`, and returns the first of them. Never has more than two answers' worth in memory. */
async function findFirstNames(folder: FileHandle, after: Buffer, signal: AbortSignal) {
  const start = after.toString("latin1");
  const keepFirst = (names: string[]) => names.sort().slice(0, listedEntriesMax);
  let first: string[] = [];
  let count = 0;
  // In Latin-1, each byte of a name is one character.
  for await (const { name } of await opendir(descriptorPath(folder), { encoding: "latin1", bufferSize: 512 })) {
    signal.throwIfAborted();
    if (name <= start) continue;
    count += 1;
    if (first.push(name) === 2 * listedEntriesMax) first = keepFirst(first);
  }
  return { names: keepFirst(first).map((name) => Buffer.from(name, "latin1")), count };
}

/** Passes the file's content to `send`, up to its size at the start: a log that grows must not be endless. */
export async function readClaimFile(
  directory: string,
  { path }: FileRequestOf<"get">,
  send: (content: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<FileNoteOf<"sent">> {
  await using stack = new AsyncDisposableStack();
  const { located, handle, stats, entry, shown } = await reachPath(directory, path, stack);
  if (entry.kind !== "file") throw await wrongKindError(located, stats, shown, "file");
  const file = stack.use(await openToRead(descriptorPath(handle)));
  await send(withFreedBuffers(readChunks(file, entry.bytes)));
  return { type: "sent", entry, hasChanged: versionOf(await file.stat({ bigint: true })) !== entry.version };
}

async function* readChunks(file: FileHandle, bytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes;) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(Math.min(chunkBytes, bytes - at)), { position: at });
    if (bytesRead === 0) return;
    yield buffer.subarray(0, bytesRead);
    at += bytesRead;
  }
}

async function reachPath(directory: string, path: string, stack: AsyncDisposableStack) {
  const names = parseFilePath(path);
  const shown = pathText(names);
  const located = stack.use(await locateName(directory, names));
  const found = located && (await reachEntry(located, shown, stack));
  if (located === undefined || found === undefined) throw missingError(shown);
  const entry = await describeEntry(located.at, names.at(-1) ?? new Uint8Array(), found.stats);
  return { ...found, located, entry, shown };
}
