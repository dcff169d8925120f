/** Tells whether data that arrives for one namespace would cost another its only data in the trash. Pure. */
import type { FreeSpace } from "#agent/disk/free-space.ts";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { reliefShareMin, sizeOfAll, spaceWithout, type TrashEntry } from "./plan.ts";

/** The distance to keep from each limit, for what is written before the next look at the disk. */
const marginShare = 0.01;

/** Whether no check of the disk comes near the trash, once `bytes` more are on it. */
export function hasAmpleSpace(freeSpace: FreeSpace, space: DiskSpace, bytes: number): boolean {
  const leftBytes = space.freeBytes - bytes - marginShare * space.sizeBytes;
  return leftBytes >= freeSpace.floorBytes(space.sizeBytes) && !freeSpace.lacksInodes(space, marginShare);
}

/**
 * Whether a check of the disk may remove one of `sets` while `bytes` arrive, or afterwards. As in `chooseForRemoval`,
 * sets that are too small to help are safe, so a file can still be mended on a full disk.
 */
export function endangers(
  freeSpace: FreeSpace,
  sets: readonly (readonly TrashEntry[])[],
  space: DiskSpace,
  bytes: number,
): boolean {
  if (sets.length === 0 || hasAmpleSpace(freeSpace, space, bytes)) return false;
  const { sizeBytes } = space;
  const leftBytes = space.freeBytes - bytes;
  const relievedBytes = spaceWithout(sets.flat(), space).freeBytes;
  const isReached = (limit: number) => leftBytes < limit + marginShare * sizeBytes && relievedBytes >= limit;
  return (
    freeSpace.lacksInodes(space, marginShare) ||
    freeSpace.listLimitsBytes(sizeBytes).some(isReached) ||
    sets.some((set) => sizeOfAll(set) >= Math.max(leftBytes, reliefShareMin * sizeBytes))
  );
}
