/** A disk that measures the size of the Raft log and the duration of its writes. */

import type { Histogram } from "@prometheus-io/client";
import type { Clock } from "#lib/clock.ts";
import type { Disk, DiskFile } from "./disk.ts";
import { segmentOrdinal } from "./segment-name.ts";

export class MeasuredDisk implements Disk {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #writeSeconds: Histogram.Internal<string>;
  readonly #segmentBytes = new Map<string, number>();
  #longestWriteMs = 0;

  constructor(disk: Disk, clock: Clock, writeSeconds: Histogram.Internal<string>) {
    this.#disk = disk;
    this.#clock = clock;
    this.#writeSeconds = writeSeconds;
  }

  get longestWriteMs(): number {
    return this.#longestWriteMs;
  }

  get segments(): number {
    return this.#segmentBytes.size;
  }

  /** Size of all segment files, unused parts included. */
  get bytes(): number {
    return this.#segmentBytes.values().reduce((sum, bytes) => sum + bytes, 0);
  }

  list(): Promise<readonly string[]> {
    return this.#disk.list();
  }

  async read(name: string): Promise<Uint8Array> {
    const bytes = await this.#disk.read(name);
    this.#recordSegmentSize(name, bytes.byteLength);
    return bytes;
  }

  async create(name: string, byteCount: number): Promise<void> {
    await this.#disk.create(name, byteCount);
    this.#recordSegmentSize(name, byteCount);
  }

  async open(name: string): Promise<DiskFile> {
    const file = await this.#disk.open(name);
    return {
      write: async (at, bytes) => {
        const startMs = this.#clock.monotonicMs();
        await file.write(at, bytes);
        const durationMs = this.#clock.monotonicMs() - startMs;
        this.#longestWriteMs = Math.max(this.#longestWriteMs, durationMs);
        this.#writeSeconds.observe(durationMs / 1_000);
      },
      close: () => file.close(),
    };
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#disk.rename(from, to);
    const byteCount = this.#segmentBytes.get(from);
    this.#segmentBytes.delete(from);
    if (byteCount !== undefined) this.#recordSegmentSize(to, byteCount);
  }

  async remove(name: string): Promise<void> {
    await this.#disk.remove(name);
    this.#segmentBytes.delete(name);
  }

  freeBytes(): Promise<number> {
    return this.#disk.freeBytes();
  }

  checksum(bytes: Uint8Array, previous?: number): number {
    return this.#disk.checksum(bytes, previous);
  }

  #recordSegmentSize(name: string, byteCount: number): void {
    if (segmentOrdinal(name) !== undefined) this.#segmentBytes.set(name, byteCount);
  }
}
