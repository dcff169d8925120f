/** Reads the hardware in a separate process, so that the library uses no memory afterwards. */
import type { Clock } from "#lib/clock.ts";
import { ownProgram } from "../own-program.ts";
import { runCommand } from "../run-command.ts";

/** How long the result is cached. Several pages may ask at once, and a small board has memory for only one reader. */
const validMs = 10_000;

/** Returns a function that resolves with the output of `bramble hardware -o json`. */
export function hardwareReader(clock: Clock): () => Promise<string> {
  let reading: Promise<string> | undefined;
  return () => {
    reading ??= runCommand([...ownProgram, "hardware", "-o", "json"]).finally(() =>
      clock.after(validMs, () => {
        reading = undefined;
      }),
    );
    return reading;
  };
}
