let ending: Promise<void> | undefined;

/**
 * Resolves when the event loop has read all sockets that are ready, for all callers at once. Requests that wait for
 * this then take each step together: its code is in the processor's caches for all but the first, and their writes
 * share one flush of the log. A single request waits for nothing.
 */
export function endOfRound(): Promise<void> {
  ending ??= new Promise((resolve) => {
    setImmediate(() => {
      ending = undefined;
      resolve();
    });
  });
  return ending;
}
