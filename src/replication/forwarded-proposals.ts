/** Remembers the proposals that other voters sent to this leader, so that a repeated datagram is appended only once. */

/** How many proposals are remembered per voter; far more than one voter can have in progress. */
const windowSize = 16_384;

interface Window {
  /** Proposals with a counter up to this one are no longer remembered, and so are never appended. */
  floor: number;
  readonly seen: Set<number>;
}

export type Admission = "new" | "seen" | "tooOld";

export class ForwardedProposals {
  /** The last term that this voter has led since it was started. */
  #term = 0;
  readonly #windows = new Map<string, Window>();

  /** Forgets the proposals of earlier terms. */
  startTerm(term: number): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#windows.clear();
  }

  get term(): number {
    return this.#term;
  }

  /** Whether a proposal of this term was admitted before. */
  check(origin: string, incarnation: string, counter: number): Admission {
    const window = this.#windows.get(keyOf(origin, incarnation));
    if (window === undefined) return "new";
    if (counter <= window.floor) return "tooOld";
    return window.seen.has(counter) ? "seen" : "new";
  }

  admit(origin: string, incarnation: string, counter: number): void {
    const key = keyOf(origin, incarnation);
    const window = this.#windows.getOrInsertComputed(key, () => ({ floor: 0, seen: new Set() }));
    window.seen.add(counter);
    if (window.seen.size <= windowSize) return;
    // Drop the older half. A set iterates in insertion order, which is nearly the order of the counters.
    for (const old of Array.from(window.seen).slice(0, windowSize / 2)) {
      window.seen.delete(old);
      window.floor = Math.max(window.floor, old);
    }
  }
}

function keyOf(origin: string, incarnation: string): string {
  return `${origin} ${incarnation}`;
}
