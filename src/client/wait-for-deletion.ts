/** Waits until an informer shows a change, so that the next decision is not based on the old state. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Informer } from "./informer.ts";

/**
 * Resolves once the cache shows that the object is deleted or being deleted, or replaced by another one of its name.
 */
export function waitForDeletion<T extends ApiObject>(
  informer: Informer<T>,
  key: string,
  uid: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  return waitForObject(informer, key, uid, ({ metadata }) => metadata.deletionTimestamp !== undefined, signal);
}

/** Resolves once the cached object satisfies `holds`, or has been deleted or replaced. */
export function waitForObject<T extends ApiObject>(
  informer: Informer<T>,
  key: string,
  uid: string | undefined,
  holds: (shown: T) => boolean,
  signal: AbortSignal,
): Promise<void> {
  const isShown = () => {
    const shown = informer.cache.get(key);
    return shown === undefined || shown.metadata.uid !== uid || holds(shown);
  };
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    if (isShown()) return resolve();
    const end = (settle: () => void) => {
      unsubscribe();
      signal.removeEventListener("abort", onAbort);
      settle();
    };
    const onAbort = () => end(() => reject(signal.reason));
    const unsubscribe = informer.onChange(() => {
      if (isShown()) end(resolve);
    });
    signal.addEventListener("abort", onAbort, { once: true });
  });
}
