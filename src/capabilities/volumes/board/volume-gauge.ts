/** Measures the usage of the board's persistent volumes. Files are counted only after the disk has changed enough. */

import type { DiskSpace, DiskUse } from "#agent/ports/machine.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { type Clock, endsWithin } from "#lib/clock.ts";
import type { VolumeUse } from "#protocol/telemetry/carriers.ts";
import { findProvisionedDirectory } from "./own-directory.ts";

export interface VolumeGaugeOptions {
  readonly clock: Clock;
  readonly volumes: () => readonly PersistentVolume[];
  /** The default parent of volume directories: `<data directory>/volumes`. */
  readonly volumesDirectory: string;
  /** Measures the file system's space. Rejects unless the path is a directory on a local disk. */
  readonly diskSpace: (directory: string) => Promise<DiskSpace>;
  readonly directoryUse: (directory: string) => Promise<DiskUse>;
}

interface Count {
  readonly usedBytes: number;
  /** The free space of the file system at the time of the count. */
  readonly freeBytes: number;
  readonly atMs: number;
  readonly durationMs: number;
}

/** No recount is needed while the disk's free space has changed by less than this share of the volume's size. */
const changeShare = 0.02;
/** The pause after a count, as a multiple of its duration. So counting files takes at most 1% of the time. */
const pauseFactor = 100;
/** Maximum age of a count: one volume may have grown by as much as other data has shrunk. */
const countMsMax = 60 * 60_000;
/** Maximum time for which a count delays the other measurements. */
const waitMsMax = 2_000;

export class VolumeGauge {
  readonly #options: VolumeGaugeOptions;
  #counts = new Map<string, Count>();
  #uses: readonly VolumeUse[] = [];
  #measuring: Promise<void> | undefined;

  constructor(options: VolumeGaugeOptions) {
    this.#options = options;
  }

  /** Returns the usage of each volume. The result of a slow measurement appears in a later call. */
  async readUsage(): Promise<readonly VolumeUse[]> {
    if (this.#options.volumes().length === 0) return [];
    this.#measuring ??= this.#measureAll().finally(() => {
      this.#measuring = undefined;
    });
    await endsWithin(this.#options.clock, waitMsMax, this.#measuring);
    return this.#uses;
  }

  async #measureAll(): Promise<void> {
    const counts = new Map<string, Count>();
    const uses: VolumeUse[] = [];
    for (const volume of this.#options.volumes()) {
      const { metadata, spec } = volume;
      const path =
        findProvisionedDirectory(volume, this.#options.volumesDirectory) ?? spec.local?.path ?? spec.hostPath?.path;
      // The directory may not exist yet: it is created when the volume's first pod starts.
      const space = path === undefined ? undefined : await this.#options.diskSpace(path).catch(() => undefined);
      if (path === undefined || space === undefined) continue;
      const known = this.#counts.get(metadata.name);
      const sizeBytes = quantityValue(spec.capacity?.["storage"] ?? "0");
      const count =
        known !== undefined && this.#isCountCurrent(known, space, sizeBytes)
          ? known
          : await this.#measureDirectory(path, space);
      counts.set(metadata.name, count);
      uses.push({ volume: metadata.name, usedBytes: count.usedBytes, freeBytes: space.freeBytes });
    }
    this.#counts = counts;
    this.#uses = uses;
  }

  #isCountCurrent(count: Count, { freeBytes }: DiskSpace, sizeBytes: number): boolean {
    const ageMs = this.#options.clock.monotonicMs() - count.atMs;
    const changeBytes = Math.abs(freeBytes - count.freeBytes);
    if (changeBytes === 0 || ageMs < count.durationMs * pauseFactor) return true;
    return changeBytes < sizeBytes * changeShare && ageMs < countMsMax;
  }

  async #measureDirectory(path: string, { freeBytes }: DiskSpace): Promise<Count> {
    const { clock, directoryUse } = this.#options;
    const atMs = clock.monotonicMs();
    const { bytes } = await directoryUse(path);
    return { usedBytes: bytes, freeBytes, atMs, durationMs: clock.monotonicMs() - atMs };
  }
}
