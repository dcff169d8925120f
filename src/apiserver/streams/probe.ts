/** Detects that a client has gone while nothing is read from its connection. */
import type { Clock } from "../../lib/clock.ts";

/** The interval of probes. At the latest, the second write to a closed connection fails. */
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
