/**
 * Measures how long ago a pod's containers started and ended. The engine dates these events by the kernel's clock, which
 * may be wrong, and may be set at any moment. So each date is converted to monotonic time once, when it is first seen.
 */
import { type Clock, kernelNow } from "#lib/clock.ts";
import { type KernelDate, kernelMs, msBetween } from "#lib/dates.ts";
import type { ObservedPod, PodContainer } from "./observed-pod.ts";

export class ContainerAges {
  readonly #clock: Clock;
  /** The monotonic time of each event, by its container and date. */
  #eventsMs: ReadonlyMap<string, number> = new Map();
  #observedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this with every observation of the pod. */
  addAges(observed: ObservedPod): ObservedPod {
    const nowMs = this.#clock.monotonicMs();
    const eventsMs = new Map<string, number>();
    const measureAgeMs = (id: string, date: KernelDate): number => {
      const key = `${id} ${kernelMs(date)}`;
      const eventMs = this.#eventsMs.get(key) ?? this.#toMonotonicMs(date, nowMs);
      eventsMs.set(key, eventMs);
      return nowMs - eventMs;
    };
    const withAges = (container: PodContainer): PodContainer => {
      const { id, startedAtMs, finishedAtMs } = container;
      return {
        ...container,
        ...(startedAtMs !== undefined && { startedAgoMs: measureAgeMs(id, startedAtMs) }),
        ...(finishedAtMs !== undefined && { finishedAgoMs: measureAgeMs(id, finishedAtMs) }),
      };
    };
    const sandboxes = observed.sandboxes.map(withAges);
    const containers = observed.containers.map(withAges);
    this.#eventsMs = eventsMs;
    this.#observedMs = nowMs;
    return { ...observed, sandboxes, containers };
  }

  /** A new event lies between the last observation and now. If its date does not, it counts from now. */
  #toMonotonicMs(date: KernelDate, nowMs: number): number {
    const eventMs = nowMs - msBetween(date, kernelNow(this.#clock));
    return eventMs >= this.#observedMs && eventMs <= nowMs ? eventMs : nowMs;
  }
}
