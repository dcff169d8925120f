let ending: Promise<void> | undefined;

/**
 * Resolves for all callers at once, after the event loop has read all ready sockets. The waiting requests then run each
 * step together: they find its code in the CPU caches, and their writes share one flush of the log. A single request is
 * not delayed.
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
