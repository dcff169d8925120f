/** Evicts pods that write more to the board's disk than their own limits allow. Measures only pods with such limits. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { isEngineAway, slowDiskMs } from "../engine/engine-away.ts";
import type { Eviction } from "../pod/eviction.ts";
import { label, observePods } from "../pod/observed-pod.ts";
import type { DiskUse } from "../ports/machine.ts";
import type { Runtime } from "../ports/runtime.ts";
import { emptyDirsOnDisk, findExceededDiskLimit, partsWithDiskLimits } from "./disk-limits.ts";

const checkMs = 30_000;

export interface DiskLimitsOptions {
  readonly runtime: Pick<Runtime, "list" | "diskUse">;
  /** The pods that the board is to run, by uid. */
  readonly pods: () => ReadonlyMap<string, Pod>;
  /** Measures the disk usage of a volume in the pod's directory. */
  readonly volumeUse: (podUid: string, volume: string) => Promise<DiskUse>;
  readonly evict: (podUid: string, eviction: Eviction) => void;
}

export function diskLimitsPart(options: DiskLimitsOptions): Part {
  return {
    name: "disk-limits",
    failure: {
      reason: "DiskLimitsNotKept",
      message: "the disk use of pods cannot be measured, so their limits for ephemeral storage have no effect",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    isReportedElsewhere: isEngineAway,
    reconcileMsMax: slowDiskMs,
    retryMsMax: checkMs,
    async reconcile() {
      await evictPodsOverLimit(options);
      return { againMs: checkMs };
    },
  };
}

async function evictPodsOverLimit({ runtime, pods, volumeUse, evict }: DiskLimitsOptions): Promise<void> {
  const limited = Array.from(pods()).filter(
    ([, pod]) => !isPodFinished(pod) && !isTerminating(pod) && partsWithDiskLimits(pod).emptyDirs,
  );
  if (limited.length === 0) return;
  const withContainers = limited.filter(([, pod]) => partsWithDiskLimits(pod).containers);
  const observed = withContainers.length > 0 ? observePods(await runtime.list(label.uid)) : undefined;
  const runningOf = (uid: string) => observed?.get(uid)?.containers.filter(({ state }) => state === "running") ?? [];
  const ids = withContainers.flatMap(([uid]) => runningOf(uid).map(({ id }) => id));
  const use = ids.length > 0 ? await runtime.diskUse(ids) : new Map<string, DiskUse>();
  for (const [uid, pod] of limited) {
    const emptyDirs = new Map<string, number>();
    for (const { name } of emptyDirsOnDisk(pod)) emptyDirs.set(name, (await volumeUse(uid, name)).bytes);
    const containers = new Map(runningOf(uid).map(({ id, name }) => [name, use.get(id)?.bytes ?? 0]));
    const message = findExceededDiskLimit(pod, { emptyDirs, containers });
    if (message !== undefined) evict(uid, { message, freesDisk: true });
  }
}
