/**
 * Sets the group of a pod's volumes to its `fsGroup`. Files keep their owners, and the group may read and write them.
 * This happens at each start of a pod, so that it also covers files that a person has restored into a volume.
 */
import { constants } from "node:fs";
import { chmod, chown, type FileHandle, lstat, open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { messageOf } from "#lib/errors.ts";
import type { SliceView } from "../slice/slice-view.ts";
import { claimVolumeOf } from "./claim-driver.ts";
import { descriptorPath, openWithoutFollowing, pathOnly } from "./held-path.ts";
import type { VolumeContext } from "./prepare-volume.ts";

/** In a directory with the setgid bit, new files belong to the directory's group. */
const bitsToWrite = { file: 0o660, directory: 0o2770 };
const bitsToRead = { file: 0o440, directory: 0o2550 };
/** Limits the depth, because each level keeps a descriptor open. No realistic directory tree is deeper. */
const levelsMax = 256;

/**
 * Applies `fsGroup` to the pod's volumes. Like Kubernetes, skips host paths, NFS, and ConfigMaps and Secrets (which
 * have it already). Calls `onFailure` for a file system without groups, such as FAT; the pod starts anyway.
 */
export async function applyFsGroup(
  pod: Pod,
  slice: SliceView,
  context: VolumeContext,
  onFailure: (volume: string, reason: string) => void,
): Promise<void> {
  const { fsGroup: group, fsGroupChangePolicy } = pod.spec.securityContext;
  if (group === undefined) return;
  for (const volume of pod.spec.volumes ?? []) {
    const path = await pathForGroup(pod, volume, slice, context);
    if (path === undefined) continue;
    const giving = new Giving(group, claimOfVolume(pod, volume)?.readOnly === true ? bitsToRead : bitsToWrite);
    await giving.setVolumeGroup(path, fsGroupChangePolicy === "OnRootMismatch");
    if (giving.failure !== undefined) onFailure(volume.name, giving.failure);
  }
}

async function pathForGroup(
  pod: Pod,
  volume: Volume,
  slice: SliceView,
  context: VolumeContext,
): Promise<string | undefined> {
  const own = join(context.podVolumes, volume.name);
  if ((volume.emptyDir ?? volume.gitRepo) !== undefined) return own;
  const claimed = claimVolumeOf(pod, volume, slice, context.claims);
  if (claimed === undefined || claimed.isDevice || (claimed.spec.hostPath ?? claimed.spec.nfs)) return undefined;
  return claimed.prepare(own, context.signal);
}

class Giving {
  readonly #group: number;
  readonly #bits: typeof bitsToWrite;
  /** The first error that occurred. */
  failure: string | undefined;

  constructor(group: number, bits: typeof bitsToWrite) {
    this.#group = group;
    this.#bits = bits;
  }

  /** Sets the group of all files in a volume. With `skipIfRootDone`, does nothing if the root directory has the group. */
  async setVolumeGroup(path: string, skipIfRootDone: boolean): Promise<void> {
    await using root = await open(path, pathOnly | constants.O_DIRECTORY);
    if (skipIfRootDone && this.#hasGroup(await root.stat())) return;
    await this.#setGroupRecursively(root, 1);
    // The root directory last, so that an interrupted run is repeated.
    await this.#setGroup(root);
  }

  /**
   * Sets the group recursively. Opens entries relative to the open directory and follows no links, because containers
   * may change them at the same time.
   */
  async #setGroupRecursively(directory: FileHandle, level: number): Promise<void> {
    for (const name of await readdir(descriptorPath(directory))) {
      const path = `${descriptorPath(directory)}/${name}`;
      const seen = await lstat(path).catch(() => undefined);
      if (seen === undefined || seen.isSymbolicLink() || (!seen.isDirectory() && this.#hasGroup(seen))) continue;
      const held = await openWithoutFollowing(path).catch(() => undefined);
      if (held === undefined) continue;
      try {
        const found = await held.stat();
        if (found.isSymbolicLink()) continue;
        if (found.isDirectory() && level < levelsMax) await this.#setGroupRecursively(held, level + 1);
        await this.#setGroup(held);
      } finally {
        await held.close();
      }
    }
  }

  async #setGroup(held: FileHandle): Promise<void> {
    const found = await held.stat();
    if (this.#hasGroup(found)) return;
    try {
      await chown(descriptorPath(held), -1, this.#group);
      // Sets the mode after the group, because changing the group clears the setuid and setgid bits.
      await chmod(descriptorPath(held), (found.mode & 0o7777) | this.#requiredModeBits(found));
    } catch (thrown) {
      this.failure ??= messageOf(thrown);
    }
  }

  #hasGroup(found: Found): boolean {
    const bits = this.#requiredModeBits(found);
    return found.gid === this.#group && (found.mode & bits) === bits;
  }

  #requiredModeBits(found: Found): number {
    return found.isDirectory() ? this.#bits.directory : this.#bits.file;
  }
}

interface Found {
  readonly gid: number;
  readonly mode: number;
  isDirectory(): boolean;
}
