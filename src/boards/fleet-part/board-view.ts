/** Which entries of the fleet part a board gets. */

/** The topics of an entry that only some boards can use: those that want any of them. Undefined if all get it. */
export type Audience = readonly string[] | undefined;

export interface BoardView {
  /** Equal for equal views, so that their boards share one encoding of each message. */
  readonly id: string;
  has(audience: Audience): boolean;
}

/** A topic stays for this long after its last use: a pod that ends still needs its peers, and so will its successor. */
const lingerMs = 600_000;

/** The topics that one board wants, or has wanted lately. */
export class WantedTopics {
  /** The monotonic time at which each topic ends; infinite while the board wants it. */
  readonly #endsMs = new Map<string, number>();
  #view = viewOf([]);

  /** Replaces the topics that the board wants now. */
  set(wanted: ReadonlySet<string>, nowMs: number): void {
    for (const [topic, endMs] of this.#endsMs) this.#endsMs.set(topic, Math.min(endMs, nowMs + lingerMs));
    const countBefore = this.#endsMs.size;
    for (const topic of wanted) this.#endsMs.set(topic, Number.POSITIVE_INFINITY);
    if (this.#endsMs.size > countBefore) this.#view = viewOf(this.#endsMs.keys());
  }

  /** The view keeps its identity until a topic is added or ends. */
  viewAt(nowMs: number): BoardView {
    const countBefore = this.#endsMs.size;
    for (const [topic, endMs] of this.#endsMs) if (endMs <= nowMs) this.#endsMs.delete(topic);
    if (this.#endsMs.size < countBefore) this.#view = viewOf(this.#endsMs.keys());
    return this.#view;
  }
}

function viewOf(wanted: Iterable<string>): BoardView {
  const topics = new Set(wanted);
  return {
    id: Array.from(topics).sort().join(" "),
    has: (audience) => audience === undefined || audience.some((topic) => topics.has(topic)),
  };
}
