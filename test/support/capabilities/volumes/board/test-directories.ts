import { freeSpaceOf } from "#agent/disk/free-space.ts";
import type { ClaimDriver } from "#agent/volumes/claim-driver.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import {
  type PersistentVolumeContext,
  requireBoundVolume,
  toClaimVolume,
} from "#capabilities/volumes/board/persistent-volume.ts";
import { VolumeDirectories, type VolumeDirectoriesOptions } from "#capabilities/volumes/board/volume-directories.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { seededRandom } from "#lib/random.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

/** Shared, so that no two simulated processes draw the same marks. */
const random = seededRandom(1);

/** Creates `VolumeDirectories` on the real disk, with defaults for the options that the test omits. */
export function testDirectories(
  volumesDirectory: string,
  given: Partial<VolumeDirectoriesOptions> = {},
): VolumeDirectories {
  return new VolumeDirectories({
    volumesDirectory,
    calls: boardDiskCalls,
    freeSpace: freeSpaceOf(defaultUpkeep),
    clock: new VirtualClock(),
    random,
    volumes: () => [],
    onError: (error) => void Promise.reject(error),
    ...given,
  });
}

/** The volumes of claims, without an agent. */
export function testClaims(context: PersistentVolumeContext): Pick<ClaimDriver, "volumeOf"> {
  return { volumeOf: (pod, claim, slice) => toClaimVolume(requireBoundVolume(pod, claim, slice), pod, slice, context) };
}
