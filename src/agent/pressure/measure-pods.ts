/** Measures what each pod uses of a resource that the board is short of. Slow for disks, so only done when needed. */
import type { Pod } from "#api/kinds/pod.ts";
import type { ObservedPod } from "../pod/observed-pod.ts";
import type { DiskUse } from "../ports/machine.ts";
import type { Runtime } from "../ports/runtime.ts";
import type { PodUse } from "./rank-pods.ts";
import { isDiskResource, type Shortage } from "./shortages.ts";

export interface PodMeter {
  readonly runtime: Pick<Runtime, "usage" | "diskUse">;
  /** Measures the disk usage of a pod's files and emptyDir volumes. */
  readonly volumesOf: (uid: string) => Promise<DiskUse>;
}

export async function measurePods(
  pods: readonly (readonly [Pod, ObservedPod])[],
  { resource, files }: Pick<Shortage, "resource" | "files">,
  { runtime, volumesOf }: PodMeter,
): Promise<readonly PodUse[]> {
  const isDisk = isDiskResource(resource);
  const noFiles: ReadonlyMap<string, DiskUse> = new Map();
  const written = !isDisk ? undefined : files === "ofVolumes" ? noFiles : await runtime.diskUse();
  const ofDisk = ({ bytes, inodes }: DiskUse) => (resource === "inodes" ? inodes : bytes);
  const amountOf = async (id: string) => {
    if (written !== undefined) return ofDisk(written.get(id) ?? { bytes: 0, inodes: 0 });
    const usage = await runtime.usage(id);
    return (resource === "memory" ? usage?.memoryBytes : usage?.processes) ?? 0;
  };
  return Promise.all(
    pods.map(async ([pod, { uid, containers }]) => {
      // Ended containers still take disk space.
      const relevant = isDisk ? containers : containers.filter(({ state }) => state === "running");
      const amounts = await Promise.all(relevant.map(async ({ id, name }) => ({ name, amount: await amountOf(id) })));
      return {
        pod,
        containers: amounts,
        volumes: isDisk && files !== "ofContainers" ? ofDisk(await volumesOf(uid)) : 0,
      };
    }),
  );
}
