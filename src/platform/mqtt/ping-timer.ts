/**
 * The ping timer for one mqtt.js connection. After the first ping, pings are aligned with those of the board's other
 * connections and its other periodic work (`msUntilNextInterval`).
 */
import { type Clock, msUntilNextInterval } from "#lib/clock.ts";

export interface PingTimer {
  /** Calls `action` every `everyMs`. mqtt.js clears the previous action first. */
  set(action: () => void, everyMs: number): number;
  clear(): void;
}

export function createPingTimer(clock: Clock): PingTimer {
  let cancel = () => {};
  let isNew = true;
  return {
    set(action, everyMs) {
      // A new connection may have much to send, so its first ping waits a full interval.
      const waitMs = isNew ? () => everyMs : () => msUntilNextInterval(clock, everyMs);
      isNew = false;
      const wait = () => {
        cancel = clock.after(waitMs(), () => {
          wait();
          action();
        });
      };
      wait();
      return 1;
    },

    clear: () => cancel(),
  };
}
