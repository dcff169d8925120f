/** Keeps a job from failing only because its board has not reconnected yet. */
import { type Clock, delay } from "#lib/clock.ts";
import { BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";

/** Covers a board's longest back-off (5 s) after its longest connect timeout (8 s), and the new connection. */
const reconnectMsMax = 20_000;
const retryMs = 500;

/**
 * Wraps the streams of a voter or leader that starts now. `open` retries an unavailable board until all boards have
 * had time to reconnect, and later for as long as `isReconnecting` is true of that board.
 */
export function waitForReconnects(
  streams: BoardStreams,
  clock: Clock,
  isReconnecting: (node: string) => boolean = () => false,
): BoardStreams {
  const untilMs = clock.monotonicMs() + reconnectMsMax;
  return {
    async open(node, request, signal) {
      for (;;) {
        try {
          return await streams.open(node, request, signal);
        } catch (thrown) {
          const isUnavailable = thrown instanceof BoardStreamError && thrown.reason === "Unavailable";
          const mayReturn = clock.monotonicMs() < untilMs || isReconnecting(node);
          if (!isUnavailable || !mayReturn) throw thrown;
        }
        await delay(clock, retryMs, signal);
      }
    },
  };
}
