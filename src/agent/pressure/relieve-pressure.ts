/**
 * Keeps a board from running out of memory, disk space, inodes and processes: evicts one pod after the other until there
 * is enough again, and reports the pressure, so that no new pods come.
 */
import type { Pod } from "#api/kinds/pod.ts";
import type { EvictionThresholds } from "#api/rules/node-pressure/upkeep-settings.ts";
import { msUntilNextInterval } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Part, PartContext } from "#lib/parts/part-loop.ts";
import type { SpareSpace } from "../disk/spare-space.ts";
import { isEngineAway, slowDiskMs } from "../engine/engine-away.ts";
import type { Eviction } from "../pod/eviction.ts";
import { label, observePods } from "../pod/observed-pod.ts";
import type { BoardCapacity, DiskSpace } from "../ports/machine.ts";
import type { Runtime } from "../ports/runtime.ts";
import { measurePods, type PodMeter } from "./measure-pods.ts";
import { evictionMessage, evictionOrder, worthShareMin } from "./rank-pods.ts";
import { type Capacities, checkThresholds, isDiskResource, type PressureResource, type Shortage } from "./shortages.ts";

const checkMs = 10_000;
/** As in Kubernetes: pressure is over only after this time without any, so that pods do not come and go. */
const calmMs = 300_000;

/** The conditions of a Node for pressure. */
const pressures = ["MemoryPressure", "DiskPressure", "PIDPressure"] as const;
export type Pressure = (typeof pressures)[number];

const pressureOf: Readonly<Record<PressureResource, Pressure>> = {
  memory: "MemoryPressure",
  "ephemeral-storage": "DiskPressure",
  inodes: "DiskPressure",
  pids: "PIDPressure",
};

export interface PressureOptions extends PartContext {
  readonly runtime: Pick<Runtime, "list" | "imageSpace"> & PodMeter["runtime"];
  readonly thresholds: EvictionThresholds;
  readonly boardCapacity: (() => Promise<BoardCapacity>) | undefined;
  readonly dataSpace: (() => Promise<DiskSpace>) | undefined;
  readonly volumesOf: PodMeter["volumesOf"];
  /** Removes unneeded data from the disk that holds the images. */
  readonly freeDisk: () => Promise<void>;
  readonly spareSpace?: SpareSpace | undefined;
  /** The pods that the board is to run, by uid. */
  readonly pods: () => ReadonlyMap<string, Pod>;
  readonly evict: (uid: string, eviction: Eviction) => void;
  /** Whether the Node's last reported status has this pressure condition. */
  readonly isPressed: (pressure: Pressure) => boolean;
  /** Called after each check that finds no pressure. */
  readonly onCalm: () => void;
}

export function pressurePart(options: PressureOptions): Part {
  const { clock, health, isPressed, onCalm } = options;
  const name = "pressure";
  const lastMs = new Map<Pressure, number>();
  const vain: VainChecks = new Map();
  for (const pressure of pressures) if (isPressed(pressure)) lastMs.set(pressure, clock.monotonicMs());
  return {
    name,
    failure: {
      reason: "PressureNotChecked",
      message: "the board's free memory and disk space cannot be read, so no pod is evicted when they run out",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    isReportedElsewhere: isEngineAway,
    reconcileMsMax: slowDiskMs,
    async reconcile(_, signal) {
      const short = await findShortages(options);
      for (const { resource } of short) lastMs.set(pressureOf[resource], clock.monotonicMs());
      signal.throwIfAborted();
      const isPresent = (one: Pressure) => clock.monotonicMs() - (lastMs.get(one) ?? -calmMs) < calmMs;
      const faults = pressures.filter(isPresent).map(pressureFault);
      if (faults.length === 0) onCalm();
      // Report the pressure first, so that no new pods arrive. The eviction may be slow: it counts all pods' files.
      health.set(name, faults);
      await evictOnePod(short, options, vain);
      return { faults, againMs: msUntilNextInterval(clock, checkMs) };
    },
  };
}

const shortReasons: Readonly<Record<Pressure, readonly [reason: string, what: string]>> = {
  MemoryPressure: ["InsufficientMemory", "memory"],
  DiskPressure: ["DiskFull", "disk space or inodes"],
  PIDPressure: ["InsufficientPIDs", "processes"],
};

function pressureFault(condition: Pressure): Fault {
  const [reason, what] = shortReasons[condition];
  return {
    reason,
    message: `the board was short of ${what} in the last 5 minutes`,
    remedy: "see `bramble get events`, and `bramble doctor` on the board",
    condition,
    isSteady: true,
  };
}

async function findShortages(options: PressureOptions): Promise<readonly Shortage[]> {
  const short = checkThresholds(await readCapacities(options), options.thresholds);
  if (!short.some(({ resource }) => isDiskResource(resource))) return short;
  await options.freeDisk();
  await freeSpareSpace(options);
  return checkThresholds(await readCapacities(options), options.thresholds);
}

/** Removes spare data from disks that are below a threshold, so that no pod is evicted while such data exists. */
async function freeSpareSpace(options: PressureOptions): Promise<void> {
  const { spareSpace, thresholds } = options;
  const { data, images } = await readCapacities(options);
  const isShort = (disks: Partial<Capacities>) =>
    checkThresholds({ data: undefined, images: undefined, ...disks }, thresholds).length > 0;
  // Data that cannot be removed must not prevent an eviction.
  await spareSpace?.removeWhile(data?.device, (space) => isShort({ data: space })).catch(() => {});
  await spareSpace?.removeWhile(images?.device, (space) => isShort({ images: space })).catch(() => {});
}

async function readCapacities({ runtime, boardCapacity, dataSpace }: PressureOptions): Promise<Capacities> {
  return { ...(await boardCapacity?.()), data: await dataSpace?.(), images: await runtime.imageSpace() };
}

/** Records disk checks that found no pod worth evicting, with their time and the space that was available. */
type VainChecks = Map<Shortage["signal"], { readonly atMs: number; readonly available: number }>;

/** Evicts at most one pod. The next check shows whether that was enough. */
async function evictOnePod(short: readonly Shortage[], options: PressureOptions, vain: VainChecks): Promise<void> {
  if (short.length === 0) return;
  const { runtime, clock, log, pods, evict, volumesOf } = options;
  const observed = observePods(await runtime.list(label.uid));
  const wanted = pods();
  // Evicts nothing while a pod is terminating, because its resources will soon be free.
  const isEnding = (uid: string) => wanted.get(uid)?.metadata.deletionTimestamp !== undefined || !wanted.has(uid);
  for (const { uid, containers } of observed.values())
    if (isEnding(uid) && containers.some(({ state }) => state === "running")) return;
  const known = Array.from(observed.values()).flatMap((one) => {
    const pod = wanted.get(one.uid);
    return pod === undefined ? [] : [[pod, one] as const];
  });
  if (known.length === 0) return;
  for (const shortage of short) {
    const { signal, resource, available } = shortage;
    if (canSkipMeasuring(shortage, vain, clock.monotonicMs())) continue;
    const [first] = evictionOrder(await measurePods(known, shortage, { runtime, volumesOf }), shortage);
    if (first === undefined) {
      if (isDiskResource(resource)) vain.set(signal, { atMs: clock.monotonicMs(), available });
      continue;
    }
    vain.delete(signal);
    const { uid = "", namespace, name } = first.pod.metadata;
    const message = evictionMessage(first, shortage);
    log.warn("evicting a pod", { pod: `${namespace}/${name}`, reason: message });
    evict(uid, { message, freesDisk: isDiskResource(resource) });
    return;
  }
}

/** Whether to skip the slow disk measurement, because no pod can have written enough since the last one. */
function canSkipMeasuring({ signal, available, threshold }: Shortage, vain: VainChecks, nowMs: number): boolean {
  const last = vain.get(signal);
  return last !== undefined && nowMs - last.atMs < calmMs && last.available - available < worthShareMin * threshold;
}
