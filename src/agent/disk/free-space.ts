/**
 * The one owner of a board's free space. It knows every limit at which the board removes spare data, and so answers
 * whether some bytes will stay (`docs/design/trash.md`). Pure.
 */
import { resolveThreshold, type UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import { assert } from "#lib/assert.ts";
import { memoize } from "#lib/memoize.ts";
import type { DiskSpace } from "../ports/machine.ts";
import { dataMarks, type Marks, toImageMarks } from "./disk-pressure.ts";

/** Spare data leaves this much of a disk free, for programs that write faster than the disk is checked. */
const reserve = { share: 0.1, bytesMax: 10e9 };

/** Whether the disk lacks its reserve of bytes or of inodes, once `bytes` more are on it. */
export function isBelowFreeSpaceReserve(space: DiskSpace, bytes = 0): boolean {
  const { freeBytes, sizeBytes, inodes } = space;
  const lacksInodes = inodes !== undefined && inodes.free < reserve.share * inodes.total;
  return lacksInodes || freeBytes - bytes < reserveBytesOf(sizeBytes);
}

function reserveBytesOf(sizeBytes: number): number {
  return Math.min(reserve.share * sizeBytes, reserve.bytesMax);
}

export const freeSpaceOf = memoize((settings: UpkeepSettings) => new FreeSpace(settings));

/** Any disk may have the engine's images, so each gets the limits for images as well as those for data. */
export class FreeSpace {
  readonly imageMarks: Marks;
  readonly #evictions: UpkeepSettings["evictionHard"];

  constructor({ imageGc, evictionHard }: UpkeepSettings) {
    this.imageMarks = toImageMarks(imageGc);
    this.#evictions = evictionHard;
    for (const { percentMin, percentEnough } of [this.imageMarks, dataMarks])
      assert(percentMin < percentEnough, "a shortage ends at more free space than it begins");
    assert(reserve.share * 100 <= dataMarks.percentMin, "spare data stays for as long as the disk is not too full");
  }

  /** The free bytes below which one of the board's checks removes spare data. */
  listLimitsBytes(sizeBytes: number): readonly number[] {
    return [...this.#listLimits(sizeBytes, "available"), reserveBytesOf(sizeBytes)];
  }

  /** The highest limit. Whatever can wait, such as a large backlog, leaves this much free. */
  floorBytes(sizeBytes: number): number {
    return Math.max(...this.listLimitsBytes(sizeBytes));
  }

  /** Whether a check removes spare data for its inodes, or would with `marginShare` fewer. */
  lacksInodes({ inodes }: DiskSpace, marginShare = 0): boolean {
    if (inodes === undefined) return false;
    return inodes.free - marginShare * inodes.total < Math.max(...this.#listLimits(inodes.total, "inodesFree"));
  }

  /** How many bytes can be written before spare data makes way. */
  spareBytes(space: DiskSpace): number {
    return this.lacksInodes(space) ? 0 : Math.max(0, space.freeBytes - this.floorBytes(space.sizeBytes));
  }

  /** Whether all spare data stays on the disk, once `bytes` more are on it. */
  willStay(space: DiskSpace, bytes = 0): boolean {
    return this.spareBytes(space) > Math.max(0, bytes);
  }

  #listLimits(total: number, signal: "available" | "inodesFree"): number[] {
    return [
      ...[this.imageMarks, dataMarks].map(({ percentMin }) => (total * percentMin) / 100),
      ...(["nodefs", "imagefs"] as const).map((disk) => resolveThreshold(this.#evictions[`${disk}.${signal}`], total)),
    ];
  }
}
