/** A function that resolves a promise, or rejects it if given an error. */
export type Settle<T> = (outcome: T | Error) => void;

/**
 * A promise that an abort signal can end. `register` gets the function that settles it, and returns one that removes
 * the registration. If the signal aborts first, the registration is removed and the promise rejects with the signal's
 * reason.
 */
export function abortablePromise<T>(
  signal: AbortSignal | undefined,
  register: (settle: Settle<T>) => () => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason);
      return;
    }
    let forget = () => {};
    const onAbort = () => {
      forget();
      reject(signal?.reason);
    };
    signal?.addEventListener("abort", onAbort);
    forget = register((outcome) => {
      signal?.removeEventListener("abort", onAbort);
      if (outcome instanceof Error) reject(outcome);
      else resolve(outcome);
    });
  });
}
