/** The context of the leader's job for one receiver or broker, and helpers for waiting and reporting. */

import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Clock } from "#lib/clock.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { LeaderContext } from "#telemetry/extension.ts";
import { deliveringCondition } from "../../contract/destination-settings.ts";
import type { TelemetryExport } from "../../contract/telemetry-export.ts";
import type { Carrier } from "../ports.ts";
import type { DestinationSources } from "./find-destination.ts";

export interface DestinationContext extends Omit<LeaderContext, "clientAs" | "fail">, DestinationSources {
  /** A client whose writes are fenced by the leader's term. */
  readonly client: ApiClient;
  readonly carrier: Carrier;
}

/** The job for one object. It ends when the object is gone, or when this voter no longer leads. */
export interface DestinationJob<T> {
  /** Returns the latest cached version of the object. */
  current(): T;
  /** Writes the status, and waits until `current` returns it. Throws `ApiError`, for example after a conflict. */
  writeStatus(next: T): Promise<void>;
  /** Signalled after each change of the object, of its Secret, or of a Service. */
  readonly bell: WakeSignal;
  readonly signal: AbortSignal;
}

/** Limits each wait, because a silence ends at a wall-clock time, and that clock may be changed. */
const waitMsMax = 10 * 60_000;

/** Wakes a loop. A signal is remembered until the loop next waits. */
export class WakeSignal {
  #hasRung = false;
  #wake = () => {};

  ring(): void {
    this.#hasRung = true;
    this.#wake();
  }

  /** Resolves when signalled, or after `delayMs`, which may be infinite. */
  async wait(clock: Clock, delayMs: number): Promise<void> {
    if (!this.#hasRung) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = Number.isFinite(delayMs)
        ? clock.after(Math.min(Math.max(0, delayMs), waitMsMax), resolve)
        : undefined;
      this.#wake = resolve;
      await promise;
      cancel?.();
    }
    this.#hasRung = false;
  }
}

type Conditions = TelemetryExport["status"]["conditions"];

export const causeLengthMax = 300;

/** Sets the condition `Delivering`: false with `cause` as its message, or true if `cause` is undefined. */
export function withDeliveryCondition(conditions: Conditions, cause: string | undefined, nowMs: number): Conditions {
  const next =
    cause === undefined
      ? ({ status: "True", reason: "Delivered" } as const)
      : ({ status: "False", reason: "DeliveryFailed", message: toOneLine(cause, causeLengthMax) } as const);
  return withCondition(conditions, { type: deliveringCondition, ...next }, formatTime(nowMs));
}

/** Runs one attempt, which is aborted after `limitMs`. */
export async function withTimeout<T>(
  clock: Clock,
  limitMs: number,
  signal: AbortSignal,
  attempt: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  const stop = () => ending.abort(signal.reason);
  const cancel = clock.after(limitMs, () => ending.abort(new Error(`it does not answer within ${limitMs / 1000} s`)));
  signal.throwIfAborted();
  signal.addEventListener("abort", stop, { once: true });
  try {
    return await attempt(ending.signal);
  } catch (thrown) {
    throw ending.signal.aborted ? ending.signal.reason : thrown;
  } finally {
    cancel();
    signal.removeEventListener("abort", stop);
  }
}
