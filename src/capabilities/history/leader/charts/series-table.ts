/** All series of a voter, by key. It bounds their number, and forgets those of deleted boards and applications. */
import { lifetimes } from "#lib/lifetimes.ts";
import { applicationMeasures, boardMeasures } from "../../contract/charts.ts";
import { Series } from "./series.ts";

export const sweepEveryMs = 60 * 60_000;

export function boardKey(board: string): string {
  return `/${board}`;
}

/** The namespace's uid keeps the charts of a deleted namespace from the users of a new one with its name. */
export function applicationSeriesKey(namespaceUid: string, { type, name }: { type: string; name: string }): string {
  return `${namespaceUid}/${type}/${name}`;
}

/** Returns the uid of the namespace; empty for a board. */
function groupOf(key: string): string {
  return key.slice(0, key.indexOf("/"));
}

export class SeriesTable {
  /** Whether a series was dropped since the owner last cleared this. */
  hasDropped = false;
  readonly #boardCount: () => number;
  readonly #series = new Map<string, Series>();
  /** The keys of each namespace's applications, oldest first. */
  readonly #namespaces = new Map<string, Set<string>>();
  /** In how many sweeps in a row each subject was missing. Counting them needs no date. */
  readonly #missed = new Map<string, number>();

  constructor(boardCount: () => number) {
    this.#boardCount = boardCount;
  }

  get applicationsMax(): number {
    const { applicationsMax, perBoardMax } = lifetimes.measurements;
    return applicationsMax + perBoardMax * this.#boardCount();
  }

  get isFull(): boolean {
    return this.#namespaces.values().reduce((sum, keys) => sum + keys.size, 0) >= this.applicationsMax;
  }

  get(key: string): Series | undefined {
    return this.#series.get(key);
  }

  entries(): Iterable<[string, Series]> {
    return this.#series.entries();
  }

  /** Returns the series of a key, or a new one; undefined if there is no room for it. */
  open(key: string): Series | undefined {
    const known = this.#series.get(key);
    if (known !== undefined) return known;
    const group = groupOf(key);
    if (group !== "") {
      if (this.isFull && !this.#makeSpace(group)) return undefined;
      this.#namespaces.set(group, (this.#namespaces.get(group) ?? new Set()).add(key));
    }
    const series = new Series(group === "" ? boardMeasures.length : applicationMeasures.length);
    this.#series.set(key, series);
    return series;
  }

  /** Call this every `sweepEveryMs`, with the keys of all boards and applications that exist. */
  sweep(existing: ReadonlySet<string>): void {
    for (const key of this.#series.keys()) {
      const missed = (this.#missed.get(key) ?? 0) + 1;
      if (existing.has(key)) this.#missed.delete(key);
      else if (missed * sweepEveryMs >= lifetimes.measurements.deletedMs) this.#drop(key);
      else this.#missed.set(key, missed);
    }
  }

  /** Drops the series of a deleted application, or else the newest one of a namespace that has more than its share. */
  #makeSpace(group: string): boolean {
    const ownCount = this.#namespaces.get(group)?.size ?? 0;
    const largest = this.#namespaces.values().reduce((one, other) => (other.size > one.size ? other : one));
    const deleted = this.#missed.keys().find((key) => groupOf(key) !== "");
    const dropped = deleted ?? (largest.size > ownCount + 1 ? Array.from(largest).at(-1) : undefined);
    if (dropped !== undefined) this.#drop(dropped);
    return dropped !== undefined;
  }

  #drop(key: string): void {
    this.hasDropped = true;
    this.#series.delete(key);
    this.#missed.delete(key);
    const keys = this.#namespaces.get(groupOf(key));
    keys?.delete(key);
    if (keys?.size === 0) this.#namespaces.delete(groupOf(key));
  }
}
