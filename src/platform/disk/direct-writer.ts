/**
 * Writes whole sectors with O_DIRECT, because the page cache would write blocks of 4 KiB. A small record of the Raft
 * log then needs only 512 or 1,024 bytes on the device.
 */
import { constants } from "node:fs";
import { type FileHandle, open, readFile, stat } from "node:fs/promises";

declare global {
  namespace WebAssembly {
    /** Declared here because Node's type definitions lack this class. */
    class Memory {
      constructor(size: { readonly initial: number; readonly maximum: number });
      readonly buffer: ArrayBuffer;
    }
  }
}

const sectorBytes = 512;
/** The largest direct write. Larger ones would gain little from bypassing the page cache. */
const writeBytesMax = 64 * 1024;

/**
 * A buffer for O_DIRECT writes, whose address must be a multiple of the sector size. Node's buffers may start at any
 * address, but WebAssembly memory is page-aligned.
 */
export class AlignedMemory {
  readonly bytes = new Uint8Array(new WebAssembly.Memory({ initial: 1, maximum: 1 }).buffer, 0, writeBytesMax);
  isInUse = false;
}

/** One aligned buffer per device. Its files can share it, because a voter writes one record at a time. */
const memories = new Map<number, AlignedMemory | undefined>();

/** Returns the device's aligned buffer. Undefined if sectors exceed 512 bytes: a small write would need a read first. */
export async function getAlignedMemory(directory: string): Promise<AlignedMemory | undefined> {
  const { dev } = await stat(directory);
  if (!memories.has(dev)) {
    const hasSmallSectors = (await physicalBlockBytes(dev)) === sectorBytes;
    memories.set(dev, hasSmallSectors ? new AlignedMemory() : undefined);
  }
  return memories.get(dev);
}

async function physicalBlockBytes(dev: number): Promise<number | undefined> {
  const device = `/sys/dev/block/${deviceMajor(dev)}:${deviceMinor(dev)}`;
  // Also tries the parent device, because a partition has no `queue` directory.
  for (const place of [device, `${device}/..`]) {
    const text = await readFile(`${place}/queue/physical_block_size`, "utf8").catch(() => undefined);
    if (text !== undefined) return Number(text);
  }
  return undefined;
}

export class DirectWriter {
  readonly #handle: FileHandle;
  readonly #memory: AlignedMemory;
  #isRefused = false;

  private constructor(handle: FileHandle, memory: AlignedMemory) {
    this.#handle = handle;
    this.#memory = memory;
  }

  /** Opens the file with O_DIRECT. Returns undefined if the file system does not support that. */
  static async open(path: string, memory: AlignedMemory): Promise<DirectWriter | undefined> {
    try {
      const flags = constants.O_WRONLY | constants.O_DSYNC | constants.O_DIRECT;
      return new DirectWriter(await open(path, flags), memory);
    } catch (error) {
      if (isInvalidArgumentError(error)) return undefined;
      throw error;
    }
  }

  /** Returns true once the bytes are on disk. After false, the caller must write them through the page cache. */
  async write(at: number, bytes: Uint8Array): Promise<boolean> {
    const { byteLength } = bytes;
    const isWhole = at % sectorBytes === 0 && byteLength % sectorBytes === 0 && byteLength <= writeBytesMax;
    if (!isWhole || this.#isRefused || this.#memory.isInUse) return false;
    this.#memory.isInUse = true;
    try {
      this.#memory.bytes.set(bytes);
      for (let written = 0; written < byteLength;) {
        written += (await this.#handle.write(this.#memory.bytes, written, byteLength - written, at + written))
          .bytesWritten;
      }
      return true;
    } catch (error) {
      if (!isInvalidArgumentError(error)) throw error;
      this.#isRefused = true;
      return false;
    } finally {
      this.#memory.isInUse = false;
    }
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}

function isInvalidArgumentError(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EINVAL";
}

/** Extracts the major number from a Linux device number. */
function deviceMajor(device: number): number {
  return Math.floor(device / 2 ** 8) % 2 ** 12;
}

function deviceMinor(device: number): number {
  return (device % 2 ** 8) + Math.floor(device / 2 ** 20) * 2 ** 8;
}
