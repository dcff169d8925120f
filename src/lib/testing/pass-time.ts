/** Virtual time for code that uses real files. The time stands still while the disk works, however slow that is. */

import { setTimeout as pause } from "node:timers/promises";
import type { VirtualClock } from "./virtual-clock.ts";

const diskWaitMsMax = 30_000;

const isUsingFiles = (): boolean => process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind));

/** Resolves when this process has no file operation in progress. */
export async function waitForDisk(): Promise<void> {
  const deadlineMs = performance.now() + diskWaitMsMax;
  await new Promise(setImmediate);
  while (isUsingFiles()) {
    if (performance.now() > deadlineMs) throw new Error(`file operations have not ended within ${diskWaitMsMax} ms`);
    await pause(1);
  }
}

/** Advances the clock in steps of `stepMs`, and waits for the disk before and after each step. */
export async function passTime(clock: VirtualClock, durationMs: number, stepMs = durationMs): Promise<void> {
  await waitForDisk();
  for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
    clock.advance(Math.min(stepMs, leftMs));
    await waitForDisk();
  }
}
