import {
  VolumeDirectories,
  type VolumeDirectoriesOptions,
} from "../../../capabilities/volumes/board/volume-directories.ts";
import { VirtualClock } from "../../../lib/testing/virtual-clock.ts";
import { boardDiskCalls } from "../../../platform/host/volumes/board-disk-calls.ts";

/** On the real disk, with defaults for all that a test does not care about. */
export function testDirectories(
  volumesDirectory: string,
  given: Partial<VolumeDirectoriesOptions> = {},
): VolumeDirectories {
  return new VolumeDirectories({
    volumesDirectory,
    calls: boardDiskCalls,
    clock: new VirtualClock(),
    volumes: () => [],
    onError: (error) => void Promise.reject(error),
    ...given,
  });
}
