/** Adds up what an application uses on all its boards, which report at different times. */
import type { PodUsage } from "#protocol/telemetry/carriers.ts";

export interface Usage {
  readonly millicores: number;
  readonly kibibytes: number;
}

export class UsageSums {
  readonly #isOnline: (board: string) => boolean;
  /** The last report of each board, by series. */
  readonly #boards = new Map<string, ReadonlyMap<string, Usage>>();

  constructor(isOnline: (board: string) => boolean) {
    this.#isOnline = isOnline;
  }

  /** Takes a board's report, and returns the new sums of the series in it. `keys` has the series of each pod. */
  report(board: string, pods: readonly PodUsage[], keys: ReadonlyMap<string, readonly string[]>): Map<string, Usage> {
    const own = new Map<string, Usage>();
    for (const [uid, millicores, kibibytes] of pods)
      for (const key of keys.get(uid) ?? []) own.set(key, add(own.get(key), { millicores, kibibytes }));
    const sums = new Map(own);
    this.#boards.delete(board);
    for (const [other, usages] of this.#boards) {
      if (!this.#isOnline(other)) this.#boards.delete(other);
      else for (const [key, sum] of sums) if (usages.has(key)) sums.set(key, add(usages.get(key), sum));
    }
    if (own.size > 0) this.#boards.set(board, own);
    return sums;
  }
}

function add(one: Usage | undefined, other: Usage): Usage {
  if (one === undefined) return other;
  return { millicores: one.millicores + other.millicores, kibibytes: one.kibibytes + other.kibibytes };
}
