/** Transfers archives of volumes between boards, and between boards and files of this machine. */

import { open, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { administratorTransport } from "#platform/host/clients/administrator.ts";
import { readLargeFile } from "#platform/host/large-files.ts";
import { requireNewFile } from "#platform/host/new-file.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import { ArchiveSummer } from "../board/archives/archive-sum.ts";
import type { ArchiveRequest } from "../contract/archive-transfer.ts";
import type { NoteOf, VolumeNote } from "../contract/volume-copy.ts";
import { type ClientEnds, requestArchiveTransfer } from "./volume-client.ts";

/** The length of a tar file's end mark: two blocks of zeros. */
const endMarkBytes = 1024;

type Progress = (bytes: number, of: number) => void;

/** Transfers an archive, and returns the unreadable files if `partial` is set. Throws `ApiError` and `UsageError`. */
export async function transferArchive(
  files: AdministratorFiles,
  request: ArchiveRequest,
  progress: Progress,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { volume, file, partial, live, confirm = async () => {}, ...boards } = request;
  const { server, user } = await administratorTransport(files);
  const ask = (ends: ClientEnds, onNote: (note: VolumeNote) => void, more: Readonly<Record<string, string>> = {}) =>
    requestArchiveTransfer(
      { ...user, server: `https://${server}` },
      volume,
      { ...boards, ...more, ...(partial === true && { partial: "true" }), ...(live === true && { live: "true" }) },
      ends,
      onNote,
      signal,
    );
  if (boards.from !== undefined) return saveToFile(file, ask, progress, confirm);
  await restoreFromFile(file, ask, progress, confirm);
  return [];
}

/** Throws `UsageError` for a file with which the transfer would fail. */
export async function checkVolumeFile(path: string, purpose: "save" | "restore"): Promise<number | undefined> {
  if (purpose === "save") {
    await requireNewFile(path);
    return undefined;
  }
  const sizeBytes = await readCompleteArchiveSize(path);
  const expected = await readExpectedChecksum(path);
  if (expected === undefined) return sizeBytes;
  const sum = new ArchiveSummer();
  for await (const chunk of readLargeFile(path)) sum.add(chunk);
  requireMatchingChecksum(path, expected, sum.result().sha256);
  return sizeBytes;
}

type Ask = (
  ends: ClientEnds,
  onNote: (note: VolumeNote) => void,
  more?: Readonly<Record<string, string>>,
) => Promise<void>;

async function saveToFile(
  path: string,
  ask: Ask,
  progress: Progress,
  confirm: () => Promise<void>,
): Promise<readonly string[]> {
  await requireNewFile(path);
  const aside = `${path}.part`;
  try {
    const sum = new ArchiveSummer();
    let size = 0;
    let whole: NoteOf<"whole"> | undefined;
    const file = await open(aside, "w", 0o600);
    try {
      await ask(
        {
          async write(bytes) {
            sum.add(bytes);
            await file.writeFile(bytes);
            progress(sum.bytes, size);
          },
        },
        (note) => {
          if (note.type === "size") size = note.bytes;
          if (note.type === "whole") whole = note;
        },
      );
      await file.sync();
    } finally {
      await file.close();
    }
    const { sha256 } = sum.result();
    if (whole?.sha256 !== sha256) throw new UsageError("the volume did not arrive complete: run the command again");
    await confirm();
    await writeFile(checksumFilePath(path), `${sha256}  ${basename(path)}\n`, { mode: 0o600 });
    await rename(aside, path);
    await syncDirectory(dirname(path));
    return whole.problems ?? [];
  } catch (error) {
    await rm(aside, { force: true });
    if (error instanceof Error && "code" in error && typeof error.code === "string") {
      throw new UsageError(`${path} cannot be written (${messageOf(error)})`, { cause: error });
    }
    throw error;
  }
}

async function restoreFromFile(
  path: string,
  ask: Ask,
  progress: Progress,
  confirm: () => Promise<void>,
): Promise<void> {
  const size = await readCompleteArchiveSize(path);
  const expected = await readExpectedChecksum(path);
  const sum = new ArchiveSummer();
  async function* readArchive(): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of readLargeFile(path)) {
      sum.add(chunk);
      yield chunk;
      progress(sum.bytes, size);
    }
    await confirm();
  }
  const whole = (): NoteOf<"whole"> => {
    const result = sum.result();
    // Throws on a mismatch, so that the archive is never confirmed and the board discards it.
    requireMatchingChecksum(path, expected, result.sha256);
    return { type: "whole", ...result };
  };
  await ask({ read: { archive: readArchive(), whole } }, () => {}, { bytes: `${size}` });
}

/** Returns a tar file's size. Throws `UsageError` if the end mark is missing, which tar(1) may not notice. */
async function readCompleteArchiveSize(path: string): Promise<number> {
  const end = Buffer.alloc(endMarkBytes, 1);
  let size = 0;
  try {
    await using file = await open(path);
    ({ size } = await file.stat());
    await file.read(end, 0, endMarkBytes, Math.max(0, size - endMarkBytes));
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
  if (end.every((byte) => byte === 0)) return size;
  throw new UsageError(`${path} is not a complete tar file: it is cut short, or compressed (unpack it first)`);
}

/** Reads the SHA-256 from the archive's checksum file; undefined if there is no such file. */
async function readExpectedChecksum(path: string): Promise<string | undefined> {
  const [expected] = (await readFile(checksumFilePath(path), "utf8").catch(() => "")).split(" ");
  return expected || undefined;
}

function requireMatchingChecksum(path: string, expected: string | undefined, found: string): void {
  if (expected === undefined || expected === found) return;
  throw new UsageError(`${path} is damaged: it does not match ${checksumFilePath(path)}. The volume is unchanged`);
}

/** The checksum file, in the format of sha256sum(1). */
function checksumFilePath(path: string): string {
  return `${path}.sha256`;
}
