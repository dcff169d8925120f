/** Virtual time for code that uses real files. It does not wait for sockets or child processes. */

import { setTimeout as pause } from "node:timers/promises";
import { assert } from "#lib/assert.ts";
import { eventually } from "./eventually.ts";
import { isUsingFiles } from "./file-work.ts";
import type { VirtualClock } from "./virtual-clock.ts";

const diskWaitMsMax = 30_000;

/** Resolves when this process has no file operation in progress. Rejects after 30 seconds. */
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
  assert(stepMs > 0, "a step takes time");
  await waitForDisk();
  for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
    clock.advance(Math.min(stepMs, leftMs));
    await waitForDisk();
  }
}

/** Advances the clock in steps of `stepMs` until `holds` returns true. Rejects as `eventually` does. */
export async function passTimeUntil(
  clock: VirtualClock,
  stepMs: number,
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  await eventually(what, async () => {
    await passTime(clock, stepMs);
    return holds();
  });
}
