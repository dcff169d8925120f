import type { Clock } from "#lib/clock.ts";
import { onAbort } from "#lib/on-abort.ts";

/** The deadline has passed. The result may still come. */
export class DeadlineError extends Error {
  override readonly name = "DeadlineError";
}

/**
 * Returns the result of `action`. Throws `DeadlineError` after `deadlineMs`, or the caller's reason if the caller
 * aborts. The action is then aborted and not awaited. `whyLate` may return a more specific error than `DeadlineError`.
 */
export function withDeadline<T>(
  clock: Clock,
  deadlineMs: number,
  caller: AbortSignal | undefined,
  action: (signal: AbortSignal) => Promise<T>,
  whyLate?: () => Error | undefined,
): Promise<T> {
  if (caller?.aborted) return Promise.reject(caller.reason);
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const controller = new AbortController();
  const end = () => {
    cancel();
    stopListening();
  };
  const cutShort = (reason: unknown) => {
    end();
    reject(reason);
    controller.abort(reason);
  };
  const cancel = clock.after(deadlineMs, () =>
    cutShort(whyLate?.() ?? new DeadlineError(`no answer from the fleet within ${deadlineMs / 1000} s`)),
  );
  const stopListening = onAbort(caller, () => cutShort(caller?.reason));
  action(controller.signal).then(
    (result) => {
      end();
      resolve(result);
    },
    (error: unknown) => {
      end();
      reject(error);
    },
  );
  return promise;
}
