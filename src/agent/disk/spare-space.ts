import type { DiskSpace } from "../ports/machine.ts";

/** Data that may be removed when a disk is short of space. It goes after unused images, and before a pod is evicted. */
export interface SpareSpace {
  /**
   * Removes data from the file system `device` for as long as `isShort` holds. `bytes`: what has to fit there. The owner of
   * the data reports what cannot be removed.
   */
  removeWhile(device: DiskSpace["device"], isShort: (space: DiskSpace) => boolean, bytes?: number): Promise<void>;
}
