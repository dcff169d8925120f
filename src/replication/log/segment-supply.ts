/**
 * Spare segments: new files made in advance, and old ones that the log no longer needs. Their numbers continue those of
 * the log, so that a start finds one chain.
 */
import { DiskFullError } from "../ports.ts";
import type { Disk } from "./disk.ts";
import { emptySegment, type FoundSegment } from "./recovery.ts";
import { contentBytesOf, fileBytesFor } from "./sectors.ts";
import { segmentName } from "./segment-name.ts";

export interface SegmentLogTuning {
  /** Size of a segment file, unless a single record is larger. */
  readonly segmentBytes: number;
  /**
   * The size of a new log's first segments. It doubles every few segments, up to `segmentBytes`, so that a small log
   * writes few zeros.
   */
  readonly firstSegmentBytes?: number;
}

export const defaultSegmentLogTuning: SegmentLogTuning = {
  segmentBytes: 4 * 1024 * 1024,
  firstSegmentBytes: 128 * 1024,
};

const segmentsPerSize = 4;

/** The maximum number of spare segments. A checkpoint frees all segments filled since the previous one at once. */
const sparesMax = 8;

export class SegmentSupply {
  readonly #disk: Disk;
  readonly #tuning: SegmentLogTuning;
  readonly #spares: FoundSegment[] = [];
  #ordinalMax: number;
  /** File operations run one after another, so that a crash leaves a chain without a gap. */
  #changes: Promise<void> = Promise.resolve();

  /** `ordinalMax` is the number of the log's last segment, or 0. */
  constructor(disk: Disk, tuning: SegmentLogTuning, ordinalMax: number) {
    this.#disk = disk;
    this.#tuning = tuning;
    this.#ordinalMax = ordinalMax;
  }

  get isEmpty(): boolean {
    return this.#spares.length === 0;
  }

  /** Takes over the spare segments found at a start, in order. Removes the first incomplete one and all after it. */
  async adoptSpares(found: readonly FoundSegment[]): Promise<void> {
    const cutShort = found.findIndex(({ ordinal, byteCount }) => byteCount < this.#usualBytes(ordinal));
    const kept = cutShort < 0 ? found : found.slice(0, cutShort);
    for (const { ordinal } of found.slice(kept.length).reverse()) await this.#disk.remove(segmentName(ordinal));
    this.#spares.push(...kept);
    this.#ordinalMax += kept.length;
  }

  /** The next segment, with space for a record of this size. Throws `DiskFullError`, having changed nothing. */
  async take(contentBytes: number): Promise<FoundSegment> {
    const spare = this.#takeSpare(contentBytes);
    return (
      spare ??
      this.#enqueueFileOperation(
        async () => this.#takeSpare(contentBytes) ?? this.#discardSparesAndCreate(contentBytes),
      )
    );
  }

  /** Makes a spare segment if there is none. */
  prepare(): Promise<void> {
    return this.#enqueueFileOperation(async () => {
      if (this.isEmpty) this.#spares.push(await this.#createSegment(0));
    });
  }

  /** Recycles or removes a segment that the log no longer needs. Call it for the log's oldest segment each time. */
  retire({ ordinal, byteCount }: FoundSegment): Promise<void> {
    return this.#enqueueFileOperation(async () => {
      const isOfUse = byteCount === this.#tuning.segmentBytes && this.#spares.length < sparesMax;
      if (!isOfUse) return this.#disk.remove(segmentName(ordinal));
      const next = this.#ordinalMax + 1;
      await this.#disk.rename(segmentName(ordinal), segmentName(next));
      this.#ordinalMax = next;
      this.#spares.push(emptySegment(next, byteCount));
    });
  }

  /** Resolves when no file operation is in progress, failed or not. */
  whenIdle(): Promise<void> {
    return this.#changes.catch(() => undefined);
  }

  #takeSpare(contentBytes: number): FoundSegment | undefined {
    const [spare] = this.#spares;
    if (spare === undefined || contentBytes > contentBytesOf(spare.byteCount)) return undefined;
    return this.#spares.shift();
  }

  /** Creates a segment. First removes the too small spares: an empty segment before a used one looks like damage. */
  async #discardSparesAndCreate(contentBytes: number): Promise<FoundSegment> {
    for (let last = this.#spares.at(-1); last !== undefined; last = this.#spares.at(-1)) {
      await this.#disk.remove(segmentName(last.ordinal));
      this.#spares.pop();
      this.#ordinalMax -= 1;
    }
    return this.#createSegment(contentBytes);
  }

  async #createSegment(contentBytes: number): Promise<FoundSegment> {
    const next = this.#ordinalMax + 1;
    const byteCount = Math.max(this.#usualBytes(next), fileBytesFor(contentBytes));
    await this.#disk.create(segmentName(next), byteCount);
    this.#ordinalMax = next;
    return emptySegment(next, byteCount);
  }

  /** The size of a new segment with this number, unless a single record is larger. */
  #usualBytes(ordinal: number): number {
    const { segmentBytes, firstSegmentBytes = segmentBytes } = this.#tuning;
    return Math.min(segmentBytes, firstSegmentBytes * 2 ** Math.floor((ordinal - 1) / segmentsPerSize));
  }

  /** Queues a file operation. After a failure other than a full disk, all later ones fail and the process must end. */
  #enqueueFileOperation<T>(change: () => Promise<T>): Promise<T> {
    const changed = this.#changes.then(change);
    this.#changes = changed.then(
      () => undefined,
      (error: unknown) => {
        if (!(error instanceof DiskFullError)) throw error;
      },
    );
    this.#changes.catch(() => undefined);
    return changed;
  }
}
