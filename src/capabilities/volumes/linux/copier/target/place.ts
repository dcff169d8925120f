/** The directory in which a target keeps one copy, and the steps from one complete copy to the next. */
import { lstat, open, opendir, rename, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { ignoreMissingPath } from "#lib/errors.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
// biome-ignore lint/style/noRestrictedImports: removes only journals, and what is left of a copy that is incomplete or promoted
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import { CopyError } from "../../../board/transfer/copy-error.ts";
import { type CopyRecord, copyRecord } from "../../../board/transfer/messages.ts";
import type { FileCalls } from "../file-calls.ts";
import { openToRead } from "../open-tree.ts";
import { applyPass } from "./apply-pass.ts";

/** The schema of a copy's record on disk. `passes` is the number of pass files in the journal that produced it. */
const storedRecord = copyRecord.extend({ version: z.literal(1), passes: z.int() });

/** Frees space for `bytes` more of the copy at `place`. Throws `NoSpaceError`. */
export type MakeSpace = (place: string, bytes: number) => Promise<unknown>;

export class Place {
  readonly directory: string;
  /** The directory with the copied files. */
  readonly files: string;
  /** The directory with one extra hard link to each hard-linked file, named after its inode at the source. */
  readonly inodes: string;
  /** The directory with the pages of the file listing, named by their digests, and the files' checksums. */
  readonly listing: string;
  /** The journal's directory. It exists from the first change of a pass until all are applied or dropped. */
  readonly journal: string;
  readonly makeSpace: MakeSpace | undefined;
  readonly #record: string;
  /** The path of the next record. Once that file exists, the journal is complete and will be applied. */
  readonly #nextRecord: string;
  /** The temporary path of the next record, used until the journals of all volumes in the group are complete. */
  readonly #preparedRecord: string;

  constructor(directory: string, makeSpace?: MakeSpace) {
    this.makeSpace = makeSpace;
    this.directory = directory;
    this.files = join(directory, "files");
    this.inodes = join(directory, "inodes");
    this.listing = join(directory, "listing");
    this.journal = join(directory, "journal");
    this.#record = join(directory, "copy.json");
    this.#nextRecord = join(this.journal, "copy.json");
    this.#preparedRecord = join(this.journal, "prepared.json");
  }

  passFilePath(pass: number): string {
    return join(this.journal, `pass-${pass}`);
  }

  /** The newest complete copy, which may still be in the journal. */
  async read(): Promise<CopyRecord | undefined> {
    const record = (await readRecord(this.#nextRecord)) ?? (await readRecord(this.#record));
    return record !== undefined && (await pathExists(this.files)) ? record : undefined;
  }

  /** Creates the journal. With `isFirst` there is no complete copy, so existing files are removed as leftovers. */
  async beginJournal(isFirst: boolean): Promise<void> {
    if (isFirst) await this.#removeCopyFiles();
    for (const path of [this.journal, this.files, this.inodes, this.listing]) await makeDirectories(path, 0o700);
  }

  /** Syncs the journal and marks it as complete. With `agreement`, waits for that to resolve first. */
  async commit(record: CopyRecord, passes: number, calls: FileCalls, agreement?: () => Promise<void>): Promise<void> {
    await this.#syncFileSystem(calls);
    const text = JSON.stringify({ version: 1, passes, ...record });
    if (agreement === undefined) return writeDurably(this.#nextRecord, text);
    await writeDurably(this.#preparedRecord, text);
    await agreement();
    await this.commitPrepared(record.time);
  }

  /** Marks a prepared journal as complete, if its copy has this time. `recoverJournal` then syncs that change to disk. */
  async commitPrepared(time: number): Promise<void> {
    if ((await readRecord(this.#preparedRecord))?.time === time) await rename(this.#preparedRecord, this.#nextRecord);
  }

  /** Applies a complete journal, or drops an incomplete one. `onApplied` runs before old listing pages are removed. */
  async recoverJournal(calls: FileCalls, onApplied?: (record: CopyRecord) => Promise<void>): Promise<void> {
    if (!(await pathExists(this.journal))) return;
    const next = await readRecord(this.#nextRecord);
    if (next !== undefined) {
      // Syncs first, because an earlier process may have ended before its last step reached the disk.
      await syncDirectory(this.journal);
      for (let pass = 0; pass < next.passes; pass += 1) await this.#applyAndDeletePass(pass, calls);
      await rename(this.#nextRecord, this.#record);
      await syncDirectory(this.directory);
      await onApplied?.(next);
    }
    await this.#removeUnusedPages();
    await removeTree(this.journal);
    // Deletes unused hard links last, because removed directories in the journal still held links until now.
    if (await hasEntries(this.inodes))
      await runLongCommand(["find", this.inodes, "-type", "f", "-links", "1", "-delete"]);
  }

  /** Renames the copy's files to `directory`, and returns its record. Call `recoverJournal` first. Safe to repeat. */
  async moveTo(directory: string): Promise<CopyRecord | undefined> {
    const record = await readRecord(this.#record);
    if (record !== undefined && (await pathExists(this.files))) {
      await makeDirectories(dirname(directory), 0o700);
      await rename(this.files, directory);
    } else if ((await pathExists(this.files)) || !(await pathExists(directory))) {
      throw new CopyError("NoCopy", "this board has no complete copy of the volume");
    }
    await syncDirectory(dirname(directory));
    await this.#removeCopyFiles();
    await removeTree(this.directory);
    await syncDirectory(dirname(this.directory)).catch(ignoreMissingPath);
    return record;
  }

  /** Applies one pass and deletes it durably. A pass may be applied twice, but never after a later pass. */
  async #applyAndDeletePass(pass: number, calls: FileCalls): Promise<void> {
    if (!(await pathExists(this.passFilePath(pass)))) return;
    await applyPass(this.passFilePath(pass), this, calls);
    await this.#syncFileSystem(calls);
    await unlink(this.passFilePath(pass));
    await syncDirectory(this.journal);
  }

  async #syncFileSystem(calls: FileCalls): Promise<void> {
    await using directory = await open(this.directory);
    await calls.syncFileSystem(directory);
  }

  async #removeUnusedPages(): Promise<void> {
    const record = await readRecord(this.#record);
    const used = new Set(record?.pages.flatMap((digest) => [digest, ...Object.values(sealFileNames(digest, record))]));
    for await (const { name } of (await opendir(this.listing).catch(ignoreMissingPath)) ?? [])
      if (!used.has(name)) await unlink(join(this.listing, name));
  }

  /** Removes the copy's files, listing and record. If this is interrupted, a leftover record does not count as a copy. */
  async #removeCopyFiles(): Promise<void> {
    for (const path of [this.files, this.inodes, this.listing, this.#record]) await removeTree(path);
  }
}

/** Names a listing page's checksum files. `dated` is for pages whose files may change without a new digest. */
export function sealFileNames(
  digest: string,
  { time }: CopyRecord,
): { readonly lasting: string; readonly dated: string } {
  return { lasting: `${digest}.seals`, dated: `${digest}.seals-${time}` };
}

async function readRecord(path: string): Promise<z.infer<typeof storedRecord> | undefined> {
  await using file = await openToRead(path).catch(ignoreMissingPath);
  const text = await file?.readFile("utf8");
  try {
    return text === undefined ? undefined : storedRecord.parse(JSON.parse(text));
  } catch (cause) {
    throw new CopyError(
      "TargetFailed",
      `${path} is damaged or from a later release. Upgrade the board, or have the copy created again`,
      { cause },
    );
  }
}

async function pathExists(path: string): Promise<boolean> {
  return (await lstat(path).catch(ignoreMissingPath)) !== undefined;
}

async function hasEntries(path: string): Promise<boolean> {
  for await (const _ of (await opendir(path).catch(ignoreMissingPath)) ?? []) return true;
  return false;
}
