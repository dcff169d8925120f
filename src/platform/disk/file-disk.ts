/** The disk of the Raft log, as a directory in the board's file system. */

import { constants } from "node:fs";
import { type FileHandle, open, readdir, readFile, rename, rm, statfs, unlink } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import type { Disk, DiskFile } from "#replication/log/disk.ts";
import { DiskFullError } from "#replication/ports.ts";
import { syncDirectory } from "../host/write-durably.ts";
import { type AlignedMemory, DirectWriter, getAlignedMemory } from "./direct-writer.ts";

const fillBytes = 256 * 1024;

export class FileDisk implements Disk {
  readonly #directory: string;
  readonly #memory: AlignedMemory | undefined;

  private constructor(directory: string, memory: AlignedMemory | undefined) {
    this.#directory = directory;
    this.#memory = memory;
  }

  /** Creates the directory if it is missing. `memory` is the buffer for O_DIRECT writes. */
  static async open(directory: string, memory?: AlignedMemory): Promise<FileDisk> {
    await makeDirectories(directory, 0o700);
    return new FileDisk(directory, memory ?? (await getAlignedMemory(directory)));
  }

  list(): Promise<readonly string[]> {
    return readdir(this.#directory);
  }

  read(name: string): Promise<Uint8Array> {
    return readFile(this.#path(name));
  }

  async create(name: string, byteCount: number): Promise<void> {
    // Check the free space first, so that a write that must fail does not wear the flash.
    if ((await this.freeBytes()) < byteCount) throw new DiskFullError();
    try {
      await this.#writeZeros(name, byteCount);
    } catch (error) {
      if (!isFull(error)) throw error;
      await rm(this.#path(name), { force: true });
      throw new DiskFullError({ cause: error });
    }
    await syncDirectory(this.#directory);
  }

  async #writeZeros(name: string, byteCount: number): Promise<void> {
    await using handle = await open(this.#path(name), "wx", 0o600);
    const zeros = new Uint8Array(Math.min(fillBytes, byteCount));
    for (let at = 0; at < byteCount; at += zeros.byteLength) {
      await writeWhole(handle, at, zeros.subarray(0, byteCount - at));
    }
    await handle.sync();
  }

  async open(name: string): Promise<DiskFile> {
    // O_DSYNC makes the log cheap: one flush for each write, and no metadata flush in a preallocated file.
    const handle = await open(this.#path(name), constants.O_WRONLY | constants.O_DSYNC);
    const direct = this.#memory && (await DirectWriter.open(this.#path(name), this.#memory));
    return {
      async write(at, bytes) {
        if (direct === undefined || !(await direct.write(at, bytes))) await writeWhole(handle, at, bytes);
      },
      async close() {
        await direct?.close();
        await handle.close();
      },
    };
  }

  async rename(from: string, to: string): Promise<void> {
    await rename(this.#path(from), this.#path(to));
    await syncDirectory(this.#directory);
  }

  async remove(name: string): Promise<void> {
    await unlink(this.#path(name));
    // Without this sync, a power cut could undo an earlier removal but not a later one, leaving a gap in the log.
    await syncDirectory(this.#directory);
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.#directory);
    return bavail * bsize;
  }

  checksum(bytes: Uint8Array, previous = 0): number {
    return crc32(bytes, previous);
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}

function isFull(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "ENOSPC" || code === "EDQUOT";
}

async function writeWhole(handle: FileHandle, at: number, bytes: Uint8Array): Promise<void> {
  for (let written = 0; written < bytes.byteLength;) {
    const { bytesWritten } = await handle.write(bytes, written, bytes.byteLength - written, at + written);
    written += bytesWritten;
  }
}
