/** Remembers the boards that have fetched a successor's images, so that the scheduler puts the successor there. */
import type { Pod } from "#api/kinds/pod.ts";
import { rolloutKeyOf } from "#api/rules/images/pod-images.ts";
import type { Replacement } from "#controllers/replacement.ts";
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Score } from "#scheduler/candidate.ts";

/** How long after the old pod's grace period its place is reserved. */
const reservedMs = 120_000;

interface Place {
  readonly rollout: string;
  readonly board: string | undefined;
  readonly untilMs: number;
}

export class PreparedBoards {
  readonly #clock: Clock;
  /** By the old pod's uid. */
  readonly #places = new Map<string | undefined, Place>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Keeps the old pod's place for a successor, unless that has other wishes for its board. */
  keepPlace({ old, next }: Replacement): void {
    const wishes = ({ spec }: Pod) => [spec.affinity, spec.topologySpreadConstraints];
    if (!sameJson(wishes(old), wishes(next))) return;
    const untilMs = this.#clock.monotonicMs() + (old.spec.terminationGracePeriodSeconds ?? 0) * 1000 + reservedMs;
    this.#places.set(old.metadata.uid, { rollout: rolloutKeyOf(next), board: old.spec.nodeName, untilMs });
  }

  /** Prefers a board until it has one successor for each of its old pods. */
  scoreFor(pod: Pod): Score | undefined {
    if (this.#places.size === 0) return undefined;
    const nowMs = this.#clock.monotonicMs();
    for (const [uid, { untilMs }] of this.#places) if (untilMs < nowMs) this.#places.delete(uid);
    const rollout = rolloutKeyOf(pod);
    const own = Array.from(this.#places.values()).filter((place) => place.rollout === rollout);
    if (own.length === 0) return undefined;
    const byBoard = Map.groupBy(own, ({ board }) => board);
    return {
      name: "prepared-boards",
      // More than all other scores together.
      weight: 100,
      rate(_, { node, pods }) {
        const places = byBoard.get(node.metadata.name)?.length ?? 0;
        return places > 0 && pods.filter((other) => rolloutKeyOf(other) === rollout).length < places ? 100 : 0;
      },
    };
  }
}
