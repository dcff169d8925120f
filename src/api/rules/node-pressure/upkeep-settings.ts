/** How a board keeps memory and disk space free: settings of a kubelet, with defaults for a card of 16 GB and 512 MB of memory. */

import { lifetimes } from "#lib/lifetimes.ts";
import { parseQuantity, quantityValue } from "../../meta/quantity.ts";

/** The eviction signals, in the order in which a board handles them. */
export const evictionSignals = [
  "memory.available",
  "nodefs.available",
  "nodefs.inodesFree",
  "imagefs.available",
  "imagefs.inodesFree",
  "pid.available",
] as const;
export type EvictionSignal = (typeof evictionSignals)[number];

/** A threshold for each signal: an amount (`50Mi`), a share of the total (`5%`), or `0` to disable eviction. */
export type EvictionThresholds = Readonly<Record<EvictionSignal, string>>;

export interface UpkeepSettings {
  readonly evictionHard: EvictionThresholds;
  /** Unused images are removed when the disk is used to more than `high` percent, until it is used to `low` percent. */
  readonly imageGc: { readonly highPercent: number; readonly lowPercent: number };
  /** Resources reserved for the board's own programs. Pods cannot request them. */
  readonly systemReserved: { readonly memoryBytes: number; readonly storageBytes: number };
  /** The size limit of a log file. Each container keeps two such files. */
  readonly containerLog: { readonly fileBytesMax: number };
  /** The budget for the logs of containers that were removed; 0 bytes for none. */
  readonly keptLogs: { readonly bytesMax: number; readonly ageMsMax: number };
}

const mebibyte = 1024 ** 2;

export const defaultUpkeep: UpkeepSettings = {
  evictionHard: {
    "memory.available": "50Mi",
    "nodefs.available": "5%",
    "nodefs.inodesFree": "5%",
    "imagefs.available": "5%",
    "imagefs.inodesFree": "5%",
    "pid.available": "10%",
  },
  imageGc: { highPercent: lifetimes.images.fullPercent, lowPercent: 80 },
  // 78Mi plus the eviction threshold is 128Mi. With a larger reserve, running pods might not fit any more.
  systemReserved: { memoryBytes: 78 * mebibyte, storageBytes: 512 * mebibyte },
  containerLog: { fileBytesMax: lifetimes.containerLog.fileBytes },
  keptLogs: { bytesMax: lifetimes.keptLogs.totalBytes, ageMsMax: lifetimes.keptLogs.ageMs },
};

/** Converts a threshold, either a quantity or a percentage of `total`, to a number. */
export function resolveThreshold(text: string, total: number): number {
  return text.endsWith("%") ? (total * Number(text.slice(0, -1))) / 100 : quantityValue(text);
}

/** Reads `memory.available<50Mi,nodefs.available<5%`. Signals that it does not name keep their defaults. */
export function parseEvictionThresholds(text: string): EvictionThresholds {
  const entries = text.split(",").map((part): [EvictionSignal, string] => {
    const [name = "", amount = ""] = part.split("<").map((each) => each.trim());
    const signal = evictionSignals.find((known) => known === name);
    if (signal === undefined)
      throw new Error(`${JSON.stringify(name)} is not a signal: use one of ${evictionSignals.join(", ")}`);
    const isShare = /^\d{1,2}(\.\d+)?%$/.test(amount);
    if (!isShare && !isAmount(amount))
      throw new Error(`the threshold of ${signal} must be an amount or a share, as in ${signal}<5%`);
    return [signal, amount];
  });
  return { ...defaultUpkeep.evictionHard, ...Object.fromEntries(entries) };
}

/** Reads `memory=128Mi,ephemeral-storage=1Gi`. A resource that it does not name keeps its default. */
export function parseReserved(text: string): UpkeepSettings["systemReserved"] {
  const reserved = { ...defaultUpkeep.systemReserved };
  for (const part of text.split(",")) {
    const [name = "", amount = ""] = part.split("=").map((each) => each.trim());
    if (name !== "memory" && name !== "ephemeral-storage")
      throw new Error(`${JSON.stringify(name)} cannot be reserved: use memory and ephemeral-storage`);
    if (!isAmount(amount)) throw new Error(`${name} needs an amount, as in ${name}=256Mi`);
    reserved[name === "memory" ? "memoryBytes" : "storageBytes"] = quantityValue(amount);
  }
  return reserved;
}

function isAmount(text: string): boolean {
  const quantity = parseQuantity(text);
  return quantity !== undefined && quantity.nano >= 0n;
}
