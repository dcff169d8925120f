/**
 * Writes the changes of one copy beside the last complete one. New entries are created in full and renamed later, so
 * their bytes are written once. Any operation that could fail when the journal is applied is tried before the commit.
 */
import { constants } from "node:fs";
import { type FileHandle, mkdir, open, statfs, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openWithoutFollowing } from "#agent/volumes/held-path.ts";
import { byteText } from "#lib/byte-text.ts";
import { messageOf } from "#lib/errors.ts";
import { blockBytes } from "../../../board/transfer/block-hashes.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { badPeerError, CopyError } from "../../../board/transfer/copy-error.ts";
import { MessageWriter } from "../../../board/transfer/frames.ts";
import { computeDigest } from "../../../board/transfer/listing.ts";
import type { Attributes, CopyRecord, Received } from "../../../board/transfer/messages.ts";
import { quotePath } from "../../../board/transfer/volume-path.ts";
import { NoSpaceError } from "../../../contract/volume-access.ts";
import type { FileCalls } from "../file-calls.ts";
import { Overlap } from "../overlap.ts";
import { writeContent } from "./apply-pass.ts";
import type { Place } from "./place.ts";

export const changeTypes = ["remove", "directory", "directoryTime", "symlink", "special", "file"] as const;
export type Change = Received<(typeof changeTypes)[number]>;

const typeBits = {
  fifo: constants.S_IFIFO,
  socket: constants.S_IFSOCK,
  character: constants.S_IFCHR,
  block: constants.S_IFBLK,
};
/** A copy leaves this much of the disk to the board's own pods. */
const spare = { share: 0.05, bytesMax: 500e6 };
const spaceCheckBytes = 2 ** 20;
const smallBytesMax = 64 * 1024;

export class Journal implements AsyncDisposable {
  readonly #place: Place;
  readonly #channel: Channel;
  readonly #calls: FileCalls;
  readonly #pages: Set<string>;
  readonly #writer = new MessageWriter((frame) => this.#appendFrame(frame));
  readonly #staging = new Overlap();
  #passFile: FileHandle | undefined;
  #passes = 0;
  #staged = 0;
  /** An upper bound of the bytes and inodes that applying the journal will use. */
  readonly #needed = { bytes: 0, inodes: 0 };
  #uncheckedBytes = 0;
  /** Only large changes wait for the trash of other namespaces, so that a standby's copy stays current. */
  #isLarge = false;

  private constructor(place: Place, channel: Channel, calls: FileCalls, pages: readonly string[]) {
    this.#place = place;
    this.#channel = channel;
    this.#calls = calls;
    this.#pages = new Set(pages);
  }

  /** Starts a journal. `pages` are those of the existing copy; undefined if there is no complete copy. */
  static async begin(
    place: Place,
    pages: readonly string[] | undefined,
    channel: Channel,
    calls: FileCalls,
  ): Promise<Journal> {
    await place.beginJournal(pages === undefined);
    await mkdir(join(place.journal, "trial-directory"));
    await writeFile(join(place.journal, "trial-file"), "");
    return new Journal(place, channel, calls, pages ?? []);
  }

  /** Adds a change to the journal. For a file, also reads its content from the channel. */
  async add(change: Change): Promise<void> {
    await this.#checkSpacePeriodically(blockBytes);
    if (change.type === "symlink" || change.type === "special")
      return withPathInError(change.path, this.#stageLinkOrSpecialFile(change));
    if (change.type === "file" && change.isWhole && change.inode === undefined) return this.#stageFile(change.path);
    await this.#recordChange(change);
    if (change.type === "file") await withPathInError(change.path, this.#recordFileUpdate());
    else if (change.type === "directory")
      await withPathInError(change.path, this.#testAttributes("trial-directory", change.attributes));
    else return;
    this.#needed.bytes += blockBytes;
    this.#needed.inodes += 1;
  }

  async addPage(page: Buffer): Promise<void> {
    const digest = computeDigest(page);
    if (!this.#pages.has(digest)) await writeFile(join(this.#place.listing, digest), page);
    this.#pages.add(digest);
    await this.#checkSpacePeriodically(page.length);
  }

  async endPass(): Promise<void> {
    await this.#writer.flush();
    if (this.#passFile === undefined) return;
    await this.#writer.put({ type: "passEnd" });
    await this.#writer.flush();
    await this.#passFile.close();
    this.#passFile = undefined;
    this.#passes += 1;
  }

  async commit(record: CopyRecord, agreement?: () => Promise<void>): Promise<void> {
    if (!record.pages.every((digest) => this.#pages.has(digest))) throw badPeerError("an incomplete list of files");
    await this.endPass();
    await this.#staging.waitForAll();
    await this.#requireSpace();
    await this.#place.commit(record, this.#passes, this.#calls, agreement);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#staging[Symbol.asyncDispose]();
    await this.#passFile?.close();
  }

  async #stageFile(path: string): Promise<void> {
    const name = await this.#recordStagedEntry(path);
    const first = await this.#nextFileMessage();
    const isSmall = first.type === "blocks" && first.payload.length <= smallBytesMax;
    const ahead = isSmall ? [first, await this.#nextFileMessage()] : [first];
    const write = async () => {
      await using file = await open(join(this.#place.journal, String(name)), "wx", 0o600);
      await writeContent(file, async () => ahead.shift() ?? this.#nextFileMessage(), this.#calls);
    };
    if (ahead.at(-1)?.type === "fileEnd") await this.#staging.start(() => withPathInError(path, write()));
    else await withPathInError(path, write());
  }

  async #stageLinkOrSpecialFile(change: Received<"symlink" | "special">): Promise<void> {
    const name = await this.#recordStagedEntry(change.path);
    const staged = join(this.#place.journal, String(name));
    if (change.type === "symlink") await symlink(change.payload, staged);
    else {
      await using journal = await openWithoutFollowing(this.#place.journal);
      await this.#calls.makeNode(journal, name, typeBits[change.kind], change.device);
    }
    await using entry = await openWithoutFollowing(staged);
    await this.#calls.setAttributes(entry, change.attributes);
  }

  async #recordStagedEntry(path: string): Promise<number> {
    this.#staged += 1;
    // Reserves disk space for the file's directory entry.
    this.#needed.bytes += 2 * (path.length - path.lastIndexOf("/") + 8);
    await this.#writer.put({ type: "staged", path, name: this.#staged });
    return this.#staged;
  }

  async #recordFileUpdate(): Promise<void> {
    let end = 0;
    let hole: Received<"hole"> | undefined;
    for (;;) {
      const change = await this.#nextFileMessage();
      await this.#recordChange(change);
      if (change.type === "fileEnd") {
        await using trial = await open(join(this.#place.journal, "trial-file"), "r+");
        await trial.truncate(Math.max(end, change.size));
        if (hole !== undefined) await this.#calls.punchHole(trial, hole.at, hole.length);
        return await this.#testAttributes("trial-file", change.attributes);
      }
      if (change.type === "hole") hole = change;
      end = Math.max(end, change.at + (change.type === "hole" ? change.length : change.payload.length));
      this.#needed.bytes += change.payload.length;
    }
  }

  async #nextFileMessage(): Promise<Received<"blocks" | "hole" | "fileEnd">> {
    const change = await this.#channel.expect("blocks", "hole", "fileEnd");
    await this.#checkSpacePeriodically(change.payload.length);
    return change;
  }

  /** Sets the extended attributes on a trial entry, to fail early if this file system does not support them. */
  async #testAttributes(name: string, attributes: Attributes): Promise<void> {
    if (attributes.extended === "") return;
    await using trial = await openWithoutFollowing(join(this.#place.journal, name));
    await this.#calls.setAttributes(trial, { ...attributes, permissions: 0o700 });
  }

  #recordChange({ payload, ...change }: Received): Promise<void> {
    return this.#writer.put(change, payload);
  }

  async #appendFrame(frame: Buffer): Promise<void> {
    this.#passFile ??= await open(this.#place.passFilePath(this.#passes), "ax", 0o600);
    await this.#passFile.appendFile(frame);
  }

  async #checkSpacePeriodically(bytes: number): Promise<void> {
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes < spaceCheckBytes) return;
    this.#isLarge = true;
    await this.#requireSpace();
  }

  /** Returns the reason if the board refuses the space. */
  async #makeSpace(): Promise<string | undefined> {
    try {
      await this.#place.makeSpace?.(this.#place.directory, this.#needed.bytes);
      return undefined;
    } catch (thrown) {
      if (thrown instanceof NoSpaceError) return thrown.message;
      throw thrown;
    }
  }

  async #requireSpace(): Promise<void> {
    this.#uncheckedBytes = 0;
    const refusal = await this.#makeSpace();
    const { bsize, blocks, bavail, files, ffree } = await statfs(this.#place.journal);
    const spareBytes = Math.min(spare.share * blocks * bsize, spare.bytesMax);
    // Btrfs reports a total of zero inodes, so it is not checked.
    const lacksInodes = files > 0 && ffree < this.#needed.inodes;
    if (!lacksInodes && bavail * bsize >= this.#needed.bytes + spareBytes) {
      if (refusal !== undefined && this.#isLarge)
        throw new CopyError("TargetFull", `cannot store the copy: ${refusal}`);
      return;
    }
    const lack = lacksInodes ? "too few free inodes" : `less than ${byteText(spareBytes)} left with this copy`;
    const remedy = "Delete files or unused images on that board (see `df -h` and `df -i`)";
    throw new CopyError("TargetFull", `the disk of the copy's board is full: it would have ${lack}. ${remedy}`);
  }
}

function withPathInError(path: string, work: Promise<void>): Promise<void> {
  return work.catch((cause: unknown) => {
    throw cause instanceof CopyError ? cause : new Error(`${quotePath(path)}: ${messageOf(cause)}`, { cause });
  });
}
