/**
 * Decides what a change of a device means for the container that has it. Pure.
 *
 * The engine gives a container device numbers, and cannot change them later. So a device that returns under another
 * number needs a new container, and a container must not keep a number that has gone to another device.
 */

import { type KernelDate, msBetween } from "#lib/dates.ts";
import type { GivenFile } from "./match.ts";

/** A container keeps running this long without its device, in case the device is only resetting. */
export const absenceMsMax = 15_000;
/** A device that returns within this time may have reset itself. The board keeps offering it meanwhile. */
export const resetMsMax = 8_000;
/** A device that disappears this soon after a container's start may have been reset by that container. */
const startingMs = 60_000;
/** The most device resets in a row after which the container is still replaced immediately. */
export const resetsMax = 3;

/** The last time that a device disappeared or changed. */
export interface Departure {
  /** When the device disappeared. */
  readonly atMs: KernelDate;
  /** How long the device was absent, or has been so far. */
  readonly absentMs: number;
}

export interface DeviceUse {
  /** The files that the container got at its start. */
  readonly given: readonly GivenFile[];
  /** The files that a new container would get; empty while the board does not offer the device. */
  readonly current: readonly GivenFile[];
  /** Undefined if the device has not disappeared since this process started. */
  readonly departure: Departure | undefined;
  readonly startedAtMs: KernelDate;
  /** How many earlier containers in a row were replaced because the device was reset. */
  readonly resets: number;
}

export interface RunningUse extends DeviceUse {
  /** The container's device files still exist, although the device is not offered, as after adding an identical one. */
  readonly isIntact: boolean;
  /** One of the container's device numbers now belongs to another device. */
  readonly isNumberTaken: boolean;
  /** Whether the container is restarted regardless of its exit code. */
  readonly isRestarted: boolean;
}

/** `giveUp`: the container keeps running without its device, because a new container would reset the device again. */
export type RunningDecision = "keep" | "giveUp" | "replaced" | "unplugged" | "replugged";

export function planRunningContainer(use: RunningUse): RunningDecision {
  const { given, current, departure } = use;
  if (use.isIntact) return "keep";
  if (use.isNumberTaken) return "replaced";
  if (current.length === 0) return (departure?.absentMs ?? 0) >= absenceMsMax ? "unplugged" : "keep";
  if (!isReplugged(use)) return "keep";
  const canOpen = current.every(({ target, number }) =>
    given.some((old) => old.target === target && old.number === number),
  );
  // Restarts the container unless it caused the reset, because its program may never reopen the device.
  if (canOpen)
    return use.isRestarted && departure !== undefined && !wasRemovedSoonAfterStart(use) ? "replugged" : "keep";
  const resets = departure === undefined ? use.resets + 1 : nextResetCount(use);
  return resets > resetsMax ? "giveUp" : "replugged";
}

export interface Successor {
  /** Whether to skip the back-off, because the last container probably exited when its device disappeared. */
  readonly isAtOnce: boolean;
  readonly resets: number;
}

/** Plans the restart of a container that has ended and whose devices are all present. */
export function planNextContainer(uses: readonly DeviceUse[]): Successor {
  const replugged = uses.filter(isReplugged);
  const resets = Math.max(0, ...replugged.map(nextResetCount));
  return { isAtOnce: replugged.length > 0 && resets <= resetsMax, resets };
}

function isReplugged({ given, current }: DeviceUse): boolean {
  const isSame = (one: GivenFile, other: GivenFile) =>
    one.target === other.target && one.number === other.number && one.instance === other.instance;
  return !current.every((file) => given.some((old) => isSame(old, file)));
}

function wasRemovedSoonAfterStart({ departure, startedAtMs }: DeviceUse): boolean {
  return departure !== undefined && msBetween(startedAtMs, departure.atMs) < startingMs;
}

function nextResetCount(use: DeviceUse): number {
  return wasRemovedSoonAfterStart(use) && (use.departure?.absentMs ?? 0) < resetMsMax ? use.resets + 1 : 0;
}
