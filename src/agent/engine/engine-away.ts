/** Helpers for the parts that need the container engine. */
import { RuntimeUnavailableError } from "../ports/runtime.ts";

/** Removing images, or counting the files of all pods, takes minutes on an SD card. */
export const slowDiskMs = 1_800_000;

/** Whether the error means that the engine is unavailable. Only the engine part reports this error. */
export function isEngineAway(error: unknown): boolean {
  return error instanceof RuntimeUnavailableError;
}
