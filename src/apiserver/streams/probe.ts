/** Detects that a client has gone while nothing is read from its connection. */
import type { Clock } from "#lib/clock.ts";

/** The interval between probes. A closed connection is detected by the second probe at the latest. */
const probeMs = 5000;

/** Calls `ask` periodically to write something that needs no reply. Returns a function that stops this. */
export function startProbing(clock: Clock, ask: () => void): () => void {
  let cancel = () => {};
  const again = () => {
    cancel = clock.after(probeMs, () => {
      ask();
      again();
    });
  };
  again();
  return () => cancel();
}
