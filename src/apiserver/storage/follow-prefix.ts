import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { StoreKey, StoreReader } from "#store/types.ts";

const retryMs = 1_000;

export interface Following {
  readonly reader: StoreReader;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Calls `read` now and after each change below the prefix, until the signal aborts. Never rejects. */
export async function followPrefix(
  { reader, clock, log }: Following,
  prefix: StoreKey,
  read: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const after = reader.revision;
      await read();
      for await (const { events } of reader.watch({ prefix, after, signal })) if (events.length > 0) await read();
    } catch (error) {
      if (signal.aborted) return;
      log.warn("cannot watch the store, retrying", { prefix, reason: messageOf(error) });
      await delay(clock, retryMs, signal).catch(() => {});
    }
  }
}
