/** Compares a board's free resources with its eviction thresholds. Pure. */
import { formatQuantity } from "#api/meta/quantity.ts";
import {
  type EvictionSignal,
  type EvictionThresholds,
  evictionSignals,
  resolveThreshold,
} from "#api/rules/node-pressure/upkeep-settings.ts";
import type { BoardCapacity, DiskSpace } from "../ports/machine.ts";

/** The board's total and free resources. Those that it does not report are undefined. */
export interface Capacities extends Partial<BoardCapacity> {
  /** The file system with the data directory and the pods' volumes. */
  readonly data: DiskSpace | undefined;
  /** The file system with the engine's images and containers. */
  readonly images: DiskSpace | undefined;
}

export type PressureResource = "memory" | "ephemeral-storage" | "inodes" | "pids";

export function isDiskResource(resource: PressureResource): boolean {
  return resource === "ephemeral-storage" || resource === "inodes";
}

export interface Shortage {
  readonly signal: EvictionSignal;
  /** The resource's name in a kubelet's messages. */
  readonly resource: PressureResource;
  readonly available: number;
  readonly threshold: number;
  /** The group of each pod's files that is on the disk with too little space. */
  readonly files: PodFiles;
}

/** A group of a pod's files. Container layers and emptyDir volumes may be on different disks. */
type PodFiles = "all" | "ofContainers" | "ofVolumes";

/** Returns the resources that are below their eviction thresholds, the most urgent first. */
export function checkThresholds(rooms: Capacities, thresholds: EvictionThresholds): readonly Shortage[] {
  return evictionSignals.flatMap((signal) => {
    const room = capacityOf(signal, rooms);
    // The total reads as 0 while this process has too many open files.
    if (room === undefined || room.total <= 0) return [];
    const threshold = resolveThreshold(thresholds[signal], room.total);
    return room.free < threshold
      ? [
          {
            signal,
            resource: resources[signal],
            available: room.free,
            threshold: Math.ceil(threshold),
            files: podFilesOnDisk(signal, rooms),
          },
        ]
      : [];
  });
}

function podFilesOnDisk(signal: EvictionSignal, { data, images }: Capacities): PodFiles {
  if (data?.device === images?.device) return "all";
  return signal.startsWith("imagefs") ? "ofContainers" : "ofVolumes";
}

const resources: Readonly<Record<EvictionSignal, PressureResource>> = {
  "memory.available": "memory",
  "nodefs.available": "ephemeral-storage",
  "nodefs.inodesFree": "inodes",
  "imagefs.available": "ephemeral-storage",
  "imagefs.inodesFree": "inodes",
  "pid.available": "pids",
};

interface Capacity {
  readonly total: number;
  readonly free: number;
}

function capacityOf(signal: EvictionSignal, { memory, processes, data, images }: Capacities): Capacity | undefined {
  switch (signal) {
    case "memory.available":
      return memory;
    case "pid.available":
      return processes;
    case "nodefs.available":
      return data && { total: data.sizeBytes, free: data.freeBytes };
    case "imagefs.available":
      return images && { total: images.sizeBytes, free: images.freeBytes };
    case "nodefs.inodesFree":
      return data?.inodes;
    case "imagefs.inodesFree":
      return images?.inodes;
  }
}

/** Formats an amount for messages, such as `43Mi` or `1200`. Bytes are rounded down to whole Mi or Ki. */
export function formatAmount(resource: PressureResource, amount: number): string {
  const isBytes = resource === "memory" || resource === "ephemeral-storage";
  if (!isBytes) return `${Math.floor(amount)}`;
  const unit = amount < mebibyte ? 1024 : mebibyte;
  const whole = BigInt(Math.floor(amount / unit) * unit);
  return formatQuantity({ nano: whole * 1_000_000_000n, format: "binary" });
}

const mebibyte = 1024 ** 2;
