/** Finds the images that CronJobs and stopped workloads will need, and decides when they go nevertheless. Pure. */
import { fullImageName, readBuildTag, repositoryOf } from "#api/rules/images/image-name.ts";
import type { DiskSpace } from "../ports/machine.ts";
import type { StoredImage } from "../ports/runtime.ts";
import { type Marks, needsSpace } from "./disk-pressure.ts";

const almostFullMarks: Marks = { percentMin: 5, percentEnough: 5 };

/**
 * Finds the image with this name, and the last used one of its repository if only a digest names that. `stored` has the
 * least recently used first.
 */
export function findImagesOfName(stored: readonly StoredImage[], reference: string): readonly StoredImage[] {
  const name = fullImageName(reference);
  const isBuild = (each: string) => each.includes("@") || readBuildTag(each) !== undefined;
  const isOfRepository = (each: string) => repositoryOf(fullImageName(each)) === repositoryOf(name);
  const related = stored.filter(({ names }) => names.some(isOfRepository));
  return related.filter(
    (image) =>
      image.names.map(fullImageName).includes(name) || (image === related.at(-1) && image.names.every(isBuild)),
  );
}

/**
 * Returns the test for whether one more resting image must go. They go only if that ends the shortage, or the disk is
 * almost full. So a CronJob still runs without a registry on a disk that something else has filled.
 */
export function chooseRemovalGoal(
  resting: readonly StoredImage[],
  space: DiskSpace,
  isShort: (space: DiskSpace) => boolean,
): (space: DiskSpace) => boolean {
  const freeBytes = resting.reduce((sum, { sizeBytes }) => sum + sizeBytes, space.freeBytes);
  return isShort({ ...space, freeBytes }) ? (now) => needsSpace(now, false, almostFullMarks) : isShort;
}
