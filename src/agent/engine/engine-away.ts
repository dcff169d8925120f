/** For the parts that need the engine. */
import { RuntimeUnavailableError } from "../ports/runtime.ts";

/** Removing images, or counting the files of all pods, takes minutes on a card. */
export const slowDiskMs = 1_800_000;

/** The engine's own part reports this. */
export function isEngineAway(error: unknown): boolean {
  return error instanceof RuntimeUnavailableError;
}
