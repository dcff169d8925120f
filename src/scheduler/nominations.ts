/** Tracks the boards that are reserved for pods while preempted pods terminate there. */
import type { Pod } from "#api/kinds/pod.ts";
import { priorityOf } from "./preemption.ts";

export class Nominations {
  /** The nominated pods by uid, stored as if they were already bound. */
  readonly #pods = new Map<string, Pod>();
  readonly #untilMs = new Map<string, number>();

  /** `untilMs` is the monotonic time until which the pod keeps the reservation while it waits for something else. */
  set(pod: Pod, nodeName: string, untilMs = Number.POSITIVE_INFINITY): void {
    this.#untilMs.set(pod.metadata.uid ?? "", untilMs);
    this.#pods.set(pod.metadata.uid ?? "", { ...pod, spec: { ...pod.spec, nodeName } });
  }

  nodeOf({ metadata }: Pod): string | undefined {
    return this.#pods.get(metadata.uid ?? "")?.spec.nodeName;
  }

  untilMs({ metadata }: Pod): number {
    return this.#untilMs.get(metadata.uid ?? "") ?? Number.POSITIVE_INFINITY;
  }

  /** Removes the pod's reservation, and returns whether it had one. */
  forget({ metadata }: Pod): boolean {
    this.#untilMs.delete(metadata.uid ?? "");
    return this.#pods.delete(metadata.uid ?? "");
  }

  /** Pods with a reservation on the board that are at least as important as `pod`, which must leave space for them. */
  podsAheadOf(pod: Pod, nodeName: string): readonly Pod[] {
    if (this.#pods.size === 0) return [];
    return Array.from(this.#pods.values()).filter(
      (other) =>
        other.spec.nodeName === nodeName &&
        other.metadata.uid !== pod.metadata.uid &&
        priorityOf(other) >= priorityOf(pod),
    );
  }
}
