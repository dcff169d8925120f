/**
 * Decides when a disk of the board is too full, and when it has enough space again. Uses a kubelet's thresholds. Pure.
 */
import { defaultUpkeep, type UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import type { DiskSpace } from "../ports/machine.ts";

export interface Marks {
  /** The disk is too full if less than this is free. */
  readonly percentMin: number;
  /**
   * The disk has enough space again if this much is free. Between the two values nothing changes, so that the condition
   * does not flap.
   */
  readonly percentEnough: number;
}

export function toImageMarks({ highPercent, lowPercent }: UpkeepSettings["imageGc"]): Marks {
  return { percentMin: 100 - highPercent, percentEnough: 100 - lowPercent };
}

const imageMarksDefault = toImageMarks(defaultUpkeep.imageGc);
export const dataMarks: Marks = { percentMin: 10, percentEnough: 15 };

export interface DiskSpaces {
  /** The file system with the engine's images. */
  readonly images: DiskSpace;
  /** The file system with the data directory and the pods' volumes. */
  readonly data: DiskSpace | undefined;
}

/**
 * Why the board is under disk pressure; undefined if it is not. The text has no measured values, because they would
 * change every minute.
 */
export function describeDiskPressure(
  { images, data }: DiskSpaces,
  wasPressed: boolean,
  imageMarks = imageMarksDefault,
): string | undefined {
  const reasons = [
    ...(isLowOnSpace(images, imageMarks, wasPressed)
      ? [
          `less than ${imageMarks.percentMin} % of the disk with the engine's images was free, and no unused image is left`,
        ]
      : []),
    ...(data !== undefined && isLowOnSpace(data, dataMarks, wasPressed)
      ? [`less than ${dataMarks.percentMin} % of the disk with the board's data was free`]
      : []),
  ];
  return reasons.length === 0 ? undefined : reasons.join("; ");
}

/**
 * Whether to remove unused images. Removal starts below `percentMin` of free space. Once it has started (`isUnderWay`),
 * it continues until `percentEnough` is free.
 */
export function needsSpace(images: DiskSpace, isUnderWay: boolean, marks = imageMarksDefault): boolean {
  const { inodes } = images;
  const isOutOfInodes =
    inodes !== undefined && isLowOnSpace({ sizeBytes: inodes.total, freeBytes: inodes.free }, marks, isUnderWay);
  return isOutOfInodes || isLowOnSpace(images, marks, isUnderWay);
}

function isLowOnSpace(
  { freeBytes, sizeBytes }: DiskSpace,
  { percentMin, percentEnough }: Marks,
  wasShort: boolean,
): boolean {
  return freeBytes * 100 < sizeBytes * (wasShort ? percentEnough : percentMin);
}
