/**
 * Bounds the multicasts that a board sends unasked on one LAN, however many names there are and however often they change.
 * A claim costs five packets, so claims begin one by one, and the groups of names take turns.
 */
import type { Clock } from "#lib/clock.ts";

const beginEveryMs = 125;
/** A group may begin this many claims without a rest, and earns another with each `creditEveryMs`. */
const creditMax = 256;
const creditEveryMs = 2_000;
const goodbyesPerSecondMax = 10;

interface Group {
  readonly waiting: Set<() => void>;
  /** When the group has all its credit again, by the monotonic clock. */
  restedAtMs: number;
}

export class ClaimPace {
  readonly #clock: Clock;
  /** In the order of their turns. */
  readonly #groups = new Map<string, Group>();
  #isPausing = false;
  #goodbyes = { sinceMs: Number.NEGATIVE_INFINITY, count: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `begin` after `delayMs`, as soon as it is the group's turn. Returns a function that cancels this. */
  schedule(name: string, delayMs: number, begin: () => void): () => void {
    const cancelDelay = this.#clock.after(delayMs, () => {
      const group = this.#groups.get(name) ?? { waiting: new Set(), restedAtMs: Number.NEGATIVE_INFINITY };
      this.#groups.set(name, group);
      group.waiting.add(begin);
      if (!this.#isPausing) this.#beginNext();
    });
    return () => {
      cancelDelay();
      this.#groups.get(name)?.waiting.delete(begin);
    };
  }

  /** Counts a goodbye if it may be sent. Without one, clients forget the name when its answer expires. */
  admitGoodbye(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#goodbyes.sinceMs >= 1_000) this.#goodbyes = { sinceMs: nowMs, count: 0 };
    this.#goodbyes.count += 1;
    return this.#goodbyes.count <= goodbyesPerSecondMax;
  }

  #beginNext(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { waiting, restedAtMs }] of this.#groups)
      if (waiting.size === 0 && restedAtMs <= nowMs) this.#groups.delete(name);
    const waiting = [...this.#groups].filter(([, group]) => group.waiting.size > 0);
    this.#isPausing = waiting.length > 0;
    if (this.#isPausing) this.#clock.after(beginEveryMs, () => this.#beginNext());
    const next = waiting.find(([, { restedAtMs }]) => restedAtMs - nowMs <= (creditMax - 1) * creditEveryMs);
    if (next === undefined) return;
    const [name, group] = next;
    group.restedAtMs = Math.max(group.restedAtMs, nowMs) + creditEveryMs;
    this.#groups.delete(name);
    this.#groups.set(name, group);
    const [begin] = group.waiting;
    if (begin === undefined) return;
    group.waiting.delete(begin);
    begin();
  }
}
