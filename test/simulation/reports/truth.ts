/** What has really happened in a story. All times are the simulation's, which no step of a clock moves. */

export interface Span {
  readonly fromMs: number;
  /** `Infinity` while it lasts. */
  toMs: number;
}

export interface Term extends Span {
  readonly leader: string;
  readonly leaderStartedMs: number;
}

/** The times in which something held, for each board. */
class Spans {
  readonly #all = new Map<string, Span[]>();

  of(board: string): readonly Span[] {
    return this.#all.get(board) ?? [];
  }

  findOpen(board: string): Span | undefined {
    return this.of(board).find(({ toMs }) => toMs === Number.POSITIVE_INFINITY);
  }

  set(board: string, holds: boolean, nowMs: number): void {
    const open = this.findOpen(board);
    if (open !== undefined && !holds) open.toMs = nowMs;
    if (open === undefined && holds)
      this.#all.getOrInsert(board, []).push({ fromMs: nowMs, toMs: Number.POSITIVE_INFINITY });
  }
}

export class Truth {
  /** The board had no connection to a voter that others can reach. */
  readonly outages = new Spans();
  /** A boot that ends before Bramble has started does not count, because nothing can note it. */
  readonly powerCuts = new Spans();
  /** The voter did not run, or knew no leader. */
  readonly leaderless = new Spans();
  /** Each ends when its leader can no longer write. */
  readonly terms: Term[] = [];
  /** The fleet's date minus the simulation's time. */
  readonly clocks: (Span & { readonly offsetMs: number })[] = [];
}

export function overlapMs(one: Span, other: Span): number {
  return Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs);
}

/** Returns the times that are in both lists. */
export function intersect(some: readonly Span[], others: readonly Span[]): Span[] {
  const cut = (one: Span, other: Span) => ({
    fromMs: Math.max(one.fromMs, other.fromMs),
    toMs: Math.min(one.toMs, other.toMs),
  });
  return some.flatMap((one) => others.filter((other) => overlapMs(one, other) > 0).map((other) => cut(one, other)));
}

export function describeSpan({ fromMs, toMs }: Span): string {
  return `${(fromMs / 1000).toFixed(1)}–${(toMs / 1000).toFixed(1)} s`;
}
