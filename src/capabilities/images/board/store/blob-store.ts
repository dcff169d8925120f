/** The blobs on a board's disk: `<hex>` has been checked against its digest, and `<hex>.part` is still arriving. */
import { constants } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { hasErrorCode, ignoreMissing } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { describeBlob, digestHex, finishDigest, newHash } from "../bytes.ts";
import type { Blob, Chunks } from "../ports.ts";
import { Spool } from "./spool.ts";

const chunkBytes = 256 * 1024;
/** Open flags that leave the access time unchanged, to avoid a disk write. */
const reading = constants.O_RDONLY | constants.O_NOATIME;

export interface StoredBlob {
  readonly digest: string;
  readonly bytes: number;
  readonly isWhole: boolean;
}

export class BlobStore {
  readonly #directory: string;
  readonly #turns = new KeyedMutex();
  readonly #spools = new Map<string, Spool>();
  readonly #cuts = new Map<string, number>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  pathOf(digest: string): string {
    return join(this.#directory, digestHex(digest));
  }

  async statBlob(digest: string): Promise<StoredBlob> {
    const spool = this.#spools.get(digest);
    if (spool !== undefined) return { digest, bytes: spool.bytes, isWhole: false };
    const whole = await fileSize(this.pathOf(digest));
    const bytes = whole ?? (await fileSize(`${this.pathOf(digest)}.part`)) ?? 0;
    return { digest, bytes, isWhole: whole !== undefined };
  }

  isDownloading(digest: string): boolean {
    return this.#spools.has(digest);
  }

  /** Bytes downloaded so far; 0 unless a download is in progress. */
  downloadedBytes(digest: string): number {
    return this.#spools.get(digest)?.bytes ?? 0;
  }

  /** Counts truncations of a partial blob. Bytes read from it are valid while this count stays the same. */
  truncationCount(digest: string): number {
    return this.#cuts.get(digest) ?? 0;
  }

  async list(): Promise<readonly StoredBlob[]> {
    const names = (await readdir(this.#directory).catch(ignoreMissing)) ?? [];
    const digests = new Set(names.flatMap((name) => /^[0-9a-f]{64}/.exec(name) ?? []));
    return Promise.all(Array.from(digests, (hex) => this.statBlob(`sha256:${hex}`)));
  }

  /**
   * Calls `fill` to download the blob into a partial file, unless the blob is complete. `fill` must return only after
   * `verifyAndFlush` has succeeded, or leave the file empty if it has got the blob in another way. Calls for the same blob
   * run one at a time.
   */
  async ensureDownloaded(blob: Blob, fill: (spool: Spool) => Promise<void>, signal: AbortSignal): Promise<void> {
    const path = this.pathOf(blob.digest);
    const work = this.#turns.run(blob.digest, async () => {
      signal.throwIfAborted();
      if ((await fileSize(path)) !== undefined) return;
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      const spool = await this.#openSpool(blob);
      this.#spools.set(blob.digest, spool);
      try {
        await fill(spool);
        if (spool.bytes === blob.size) await rename(`${path}.part`, path);
      } finally {
        this.#spools.delete(blob.digest);
        await spool.close();
      }
      if (spool.bytes < blob.size) await rm(`${path}.part`, { force: true });
    });
    await untilAborted(work, signal);
  }

  /** How many bytes of a partial download can be reused. */
  intactBytes(blob: Blob): Promise<number> {
    return this.#turns.run(blob.digest, async () => {
      const spool = await this.#openSpool(blob);
      await spool.close();
      return spool.bytes;
    });
  }

  /** Reads from offset `from`. Follows a download in progress, and ends early if the download stops. */
  async *read(digest: string, from: number, signal: AbortSignal): Chunks {
    const path = this.pathOf(digest);
    const spool = this.#spools.get(digest);
    // The `.part` file may be renamed at any moment.
    const file = (spool && (await open(`${path}.part`, reading).catch(ignoreMissing))) ?? (await open(path, reading));
    try {
      const { size } = await file.stat();
      const buffer = Buffer.allocUnsafeSlow(Math.min(chunkBytes, spool?.blob.size ?? size));
      for (let at = from; ;) {
        const count = Math.min(buffer.length, (spool?.bytes ?? size) - at);
        if (count <= 0) {
          const growing = spool?.growing;
          if (growing === undefined) return;
          await untilAborted(growing, signal);
          continue;
        }
        const { bytesRead } = await file.read(buffer, 0, count, at);
        if (bytesRead === 0) return;
        at += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await file.close();
    }
  }

  /** Reads a small blob; undefined if it is missing. A corrupt blob is removed. */
  async readDocument(digest: string): Promise<Buffer | undefined> {
    const bytes = await readFile(this.pathOf(digest), { flag: reading }).catch(ignoreMissing);
    if (bytes === undefined || describeBlob(bytes).digest === digest) return bytes;
    await this.remove(digest);
    return undefined;
  }

  /** Verifies a complete blob again, and removes it if it is corrupt. Returns whether it was removed. */
  async dropIfDamaged(digest: string, signal: AbortSignal): Promise<boolean> {
    if (!(await this.statBlob(digest)).isWhole) return false;
    const hash = newHash();
    try {
      for await (const chunk of this.read(digest, 0, signal)) hash.update(chunk);
    } catch (thrown) {
      if (!hasErrorCode(thrown, "EIO")) throw thrown;
    }
    if (finishDigest(hash) === digest) return false;
    await this.remove(digest);
    return true;
  }

  /** Moves a file with this digest into the store. The file must be on the same disk. */
  async adopt(path: string, digest: string): Promise<void> {
    await using file = await open(path);
    await file.datasync();
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await rename(path, this.pathOf(digest));
  }

  /** Removes a blob, unless it is being downloaded. */
  async remove(digest: string): Promise<void> {
    if (this.#spools.has(digest)) return;
    await this.#turns.run(digest, async () => {
      for (const ending of ["", ".part"]) await rm(this.pathOf(digest) + ending, { force: true });
    });
  }

  async readFreeSpace(): Promise<{ readonly device: number; readonly freeBytes: number }> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const [{ dev }, { bavail, bsize }] = await Promise.all([stat(this.#directory), statfs(this.#directory)]);
    return { device: dev, freeBytes: bavail * bsize };
  }

  #openSpool(blob: Blob): Promise<Spool> {
    const { digest } = blob;
    return Spool.open(`${this.pathOf(digest)}.part`, blob, () =>
      this.#cuts.set(digest, this.truncationCount(digest) + 1),
    );
  }
}

async function fileSize(path: string): Promise<number | undefined> {
  return (await stat(path).catch(ignoreMissing))?.size;
}
