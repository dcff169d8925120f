/** Applies one pass of a complete journal. Each step is idempotent, so it can be repeated after a power cut. */
import { randomUUID } from "node:crypto";
import { constants, createReadStream } from "node:fs";
import { type FileHandle, link, lstat, mkdir, open, rename, unlink } from "node:fs/promises";
import { join } from "node:path";
import { pathOnly } from "#agent/volumes/held-path.ts";
import { assert } from "#lib/assert.ts";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";
import { CopyError } from "../../../board/transfer/copy-error.ts";
import { ByteReader, readMessages } from "../../../board/transfer/frames.ts";
import type { MessageOf, Received } from "../../../board/transfer/messages.ts";
import { parentPath } from "../../../board/transfer/volume-path.ts";
import type { FileCalls } from "../file-calls.ts";
import { writeAt } from "../file-segments.ts";
import { OpenTree, openDirectory } from "../open-tree.ts";
import { Overlap } from "../overlap.ts";

interface Directories {
  readonly files: string;
  readonly inodes: string;
  readonly journal: string;
}

export async function applyPass(passFile: string, place: Directories, calls: FileCalls): Promise<void> {
  await using root = await open(place.files, pathOnly | constants.O_DIRECTORY);
  await using tree = new OpenTree(root);
  await using entries = new Entries(tree, place, calls);
  const changes = readPass(passFile);
  for await (const change of changes) {
    if (change.type === "remove") await entries.remove(change.path);
    else if (change.type === "directory") await entries.makeDirectory(change.path);
    else if (change.type === "staged") await entries.moveIntoCopy(change);
    else if (change.type === "file") await entries.patch(change, changes);
  }
  await entries.finish();
  // Directories get their times last, because the steps above change them.
  for await (const change of readPass(passFile)) {
    if (change.type !== "directory" && change.type !== "directoryTime") continue;
    const location = await tree.locate(change.path);
    await using directory = location && (await openDirectory(location.at));
    if (directory === undefined) continue;
    if (change.type === "directory") await calls.setAttributes(directory, change.attributes);
    else await calls.setTime(directory, change.modifiedNs);
  }
}

type Changes = AsyncGenerator<Received, void, undefined>;

async function* readPass(path: string): Changes {
  await using stream = createReadStream(path);
  const chunks = stream[Symbol.asyncIterator]();
  let cause: unknown;
  try {
    for await (const change of readMessages(new ByteReader(() => chunks.next()))) {
      if (change.type === "passEnd") return;
      yield change;
    }
  } catch (thrown) {
    if (!(thrown instanceof CopyError)) throw thrown;
    cause = thrown;
  }
  const remedy = "Check this board's disk, and have the copy created again";
  throw new CopyError("TargetFailed", `the journal ${path} is damaged. ${remedy}`, { cause });
}

/** Applies changes to entries, in parallel within one directory: a pass has at most one change for each path. */
class Entries implements AsyncDisposable {
  readonly #tree: OpenTree;
  readonly #place: Directories;
  readonly #calls: FileCalls;
  readonly #siblings = new Overlap();
  #parent = "";

  constructor(tree: OpenTree, place: Directories, calls: FileCalls) {
    this.#tree = tree;
    this.#place = place;
    this.#calls = calls;
  }

  async remove(path: string): Promise<void> {
    await this.#enterParent(path);
    const location = await this.#tree.locate(path);
    if (location !== undefined) await this.#siblings.start(() => this.#removeEntry(location.at));
  }

  async makeDirectory(path: string): Promise<void> {
    const at = await this.#ensureParentAndLocate(path);
    if (!(await lstat(at).catch(ignoreMissingPath))?.isDirectory()) await this.#replaceByDirectory(at);
  }

  /** Moves a staged entry from the journal into the copy. A missing one was already moved before a power cut. */
  async moveIntoCopy({ name, path }: MessageOf<"staged">): Promise<void> {
    const staged = join(this.#place.journal, String(name));
    const at = await this.#ensureParentAndLocate(path);
    await this.#siblings.start(() =>
      rename(staged, at).catch(async (thrown: unknown) => {
        if (!hasErrorCode(thrown, "EISDIR")) return ignoreMissingPath(thrown);
        await this.#removeEntry(at);
        return rename(staged, at);
      }),
    );
  }

  /** Updates a file in place, reading its blocks and holes from `changes`. */
  async patch({ path, inode, isWhole }: MessageOf<"file">, changes: Changes): Promise<void> {
    const at = await this.#ensureParentAndLocate(path);
    const shared = inode === undefined ? undefined : join(this.#place.inodes, inode);
    const present = await lstat(at, { bigint: true }).catch(ignoreMissingPath);
    if (shared === undefined && present?.isFile() === false) await this.#removeEntry(at);
    await using file = await open(shared ?? at, constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
    if (isWhole) await file.truncate(0);
    await writeContent(file, async () => (await changes.next()).value ?? undefined, this.#calls);
    if (shared === undefined || present?.ino === (await file.stat({ bigint: true })).ino) return;
    await this.#removeEntry(at);
    await link(shared, at);
  }

  finish(): Promise<void> {
    return this.#siblings.waitForAll();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#siblings[Symbol.asyncDispose]();
  }

  async #enterParent(path: string): Promise<void> {
    if (parentPath(path) !== this.#parent) await this.finish();
    this.#parent = parentPath(path);
  }

  async #ensureParentAndLocate(path: string): Promise<Buffer> {
    await this.#enterParent(path);
    const location = await this.#tree.locate(path, (at) => this.#replaceByDirectory(at));
    assert(location !== undefined, "nothing else changes a copy");
    return location.at;
  }

  async #replaceByDirectory(at: Buffer): Promise<void> {
    await this.#removeEntry(at);
    await mkdir(at, 0o700);
  }

  /** Unlinks a file. A directory is moved into the journal instead, and deleted with it. */
  async #removeEntry(at: Buffer): Promise<void> {
    await unlink(at).catch((thrown: unknown) =>
      hasErrorCode(thrown, "EISDIR")
        ? rename(at, join(this.#place.journal, `removed-${randomUUID()}`))
        : ignoreMissingPath(thrown),
    );
  }
}

/** Writes the messages of one file to it, up to its `fileEnd`. */
export async function writeContent(
  file: FileHandle,
  next: () => Promise<Received | undefined>,
  calls: FileCalls,
): Promise<void> {
  for (;;) {
    const change = await next();
    if (change?.type === "blocks") await writeAt(file, change.payload, change.at);
    else if (change?.type === "hole") await calls.punchHole(file, change.at, change.length);
    else {
      assert(change?.type === "fileEnd", "the messages of a file were checked when they arrived");
      await file.truncate(change.size);
      return calls.setAttributes(file, change.attributes);
    }
  }
}
