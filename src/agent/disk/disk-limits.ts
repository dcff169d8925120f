/** Checks whether a pod uses more disk space than its limits allow. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { addQuantities, formatQuantity, parseQuantity, quantityValue } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";

/** A pod's disk usage, in bytes. */
export interface WrittenBytes {
  /** The usage of each emptyDir volume on disk, by volume name. */
  readonly emptyDirs: ReadonlyMap<string, number>;
  /** The size of each container's writable layer and log, by container name. */
  readonly containers: ReadonlyMap<string, number>;
}

const resource = "ephemeral-storage";

/** Returns the pod's emptyDir volumes on disk. Volumes in memory cannot exceed their limits. */
export function emptyDirsOnDisk({ spec }: Pod): readonly { readonly name: string; readonly sizeLimit?: string }[] {
  return (spec.volumes ?? []).flatMap(({ name, emptyDir }) =>
    emptyDir === undefined || emptyDir.medium === "Memory"
      ? []
      : [{ name, ...(emptyDir.sizeLimit !== undefined && { sizeLimit: emptyDir.sizeLimit }) }],
  );
}

/** Returns whether the disk usage of the pod's emptyDir volumes, and of its containers, must be measured. */
export function partsWithDiskLimits(pod: Pod): { readonly emptyDirs: boolean; readonly containers: boolean } {
  const containers = containerStorageLimits(pod).length > 0;
  // The containers' total limit also covers the pod's emptyDir volumes.
  return { emptyDirs: containers || emptyDirsOnDisk(pod).some(({ sizeLimit }) => isLimit(sizeLimit)), containers };
}

/** Returns a kubelet's eviction message if the pod exceeds a disk limit, otherwise undefined. */
export function findExceededDiskLimit(pod: Pod, written: WrittenBytes): string | undefined {
  for (const { name, sizeLimit } of emptyDirsOnDisk(pod)) {
    if (isLimit(sizeLimit) && (written.emptyDirs.get(name) ?? 0) > quantityValue(sizeLimit))
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${sizeLimit}". `;
  }
  const limits = containerStorageLimits(pod);
  const total = limits.reduce((sum, { limit }) => sum + quantityValue(limit), 0);
  if (limits.length === pod.spec.containers.length && sum(written.emptyDirs) + sum(written.containers) > total)
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${formatTotalLimit(limits)}. `;
  const above = limits.find(({ name, limit }) => (written.containers.get(name) ?? 0) > quantityValue(limit));
  return above && `Container ${above.name} exceeded its local ephemeral storage limit "${above.limit}". `;
}

function containerStorageLimits({ spec }: Pod): readonly { readonly name: string; readonly limit: string }[] {
  return spec.containers.flatMap(({ name, resources }) => {
    const limit = ownValue(resources.limits, resource);
    return isLimit(limit) ? [{ name, limit }] : [];
  });
}

function formatTotalLimit(limits: readonly { readonly limit: string }[]): string {
  const [first, ...others] = limits.flatMap(({ limit }) => parseQuantity(limit) ?? []);
  return first === undefined ? "0" : formatQuantity(others.reduce(addQuantities, first));
}

/** A limit of 0 means none. */
function isLimit(limit: string | undefined): limit is string {
  return limit !== undefined && quantityValue(limit) > 0;
}

function sum(amounts: ReadonlyMap<string, number>): number {
  return Array.from(amounts.values()).reduce((total, amount) => total + amount, 0);
}
