/**
 * Keeps a board's link on the best way that works: a voter's MQTT port, its API port, or that through a proxy. Ways are tried
 * beside the link, with a handshake each. So the link dials only what has answered, and a working one is never dropped on a guess.
 */
import { isSameWay, type LinkWay, wayKinds } from "#api/link-way.ts";
import { doublingMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Outcome } from "#lib/parts/part-loop.ts";
import { CutWatch } from "./cut-watch.ts";

/** The pauses between searches while there is no link. Before the first, the link has time for its usual addresses. */
const searches = {
  usual: { delayMsMin: 10_000, delayMsMax: 60_000 },
  metered: { delayMsMin: 10_000, delayMsMax: 600_000 },
};
/** The wait for the first search after a fallback was lost, as the link may know no other voter. */
const failoverMs = 3_000;
/** The pauses between looks for a better way. One that finds the ports closed costs two SYNs for each address. */
const looks = {
  usual: { delayMsMin: 15_000, delayMsMax: 60_000 },
  metered: { delayMsMin: 60_000, delayMsMax: 6 * 3_600_000 },
};
/** The pauses after a better way has answered, but has not carried the link. Each such attempt ends the board's streams. */
const setbacks = { delayMsMin: 10 * 60_000, delayMsMax: 6 * 3_600_000 };

/** `hindrance` is a failure that needs a person, such as a proxy's refusal. Silence is none. */
export type Probed = { readonly answers: boolean; readonly hindrance?: string | undefined };

export interface WayKeeperOptions {
  readonly clock: Clock;
  readonly isMetered: boolean;
  /** The way with which the link begins; undefined for the usual addresses. */
  readonly first: LinkWay | undefined;
  /** When the link was lost, or the board has started. */
  readonly lostAtMs: number;
  readonly listWays: () => readonly LinkWay[];
  /** Never rejects. */
  readonly probe: (way: LinkWay) => Promise<Probed>;
  /** Sets the ways that the link tries; undefined for its usual addresses. A connection by another way ends. */
  readonly setWays: (ways: readonly LinkWay[] | undefined) => void;
}

export class WayKeeper {
  readonly #options: WayKeeperOptions;
  readonly #cuts: CutWatch;
  #ways: readonly LinkWay[] | undefined;
  #used: LinkWay | undefined;
  /** The way that the link has left for a better one, until the next connection. */
  #left: LinkWay | undefined;
  /** The best kind that the last search has found, until the next connection. */
  #answeredKind: LinkWay["kind"] | undefined;
  #hindrance: string | undefined;
  #searchCount = 0;
  #lookCount = 0;
  #setbackCount = 0;
  #searchAtMs: number;
  #lookAtMs = 0;

  constructor(options: WayKeeperOptions) {
    this.#options = options;
    this.#cuts = new CutWatch(options.clock);
    this.#searchAtMs = options.lostAtMs + searches.usual.delayMsMin;
    if (options.first !== undefined) this.#setWays([options.first]);
  }

  /** Call it with the way of each new connection, and with undefined after each loss. Then call `reconcile`. */
  recordConnection(way: LinkWay | undefined): void {
    this.#cuts.recordConnection(way);
    this.#used = way;
    this.#answeredKind = undefined;
    this.#hindrance = undefined;
    this.#searchCount = 0;
    this.#searchAtMs = this.#ways ? this.#options.clock.monotonicMs() + failoverMs : this.#after(searches, 0);
    if (way === undefined) return;
    if (way.kind === this.#left?.kind)
      this.#lookAtMs = this.#options.clock.monotonicMs() + doublingMs(setbacks, this.#setbackCount++);
    this.#left = undefined;
    if (way.kind === "mqttPort") this.#lookCount = 0;
    this.#setWays(way.kind === "mqttPort" ? undefined : this.#ways?.filter(({ kind }) => kind === way.kind));
  }

  async reconcile(): Promise<Outcome> {
    const { clock } = this.#options;
    const dueMs = () => (this.#used === undefined ? this.#searchAtMs : this.#lookAtMs);
    if (this.#used?.kind === "mqttPort") return {};
    if (clock.monotonicMs() >= dueMs()) await (this.#used ? this.#lookForBetter(this.#used) : this.#search());
    const faults = [this.#hindrance && noWayFault(this.#hindrance), this.#cuts.fault].flatMap((fault) => fault || []);
    return { faults, againMs: Math.max(0, Math.min(dueMs(), this.#cuts.faultEndsAtMs) - clock.monotonicMs()) };
  }

  async #search(): Promise<void> {
    const { found, hindrance } = await this.#findBest(wayKinds);
    // The network may have returned during the search, after the better ways had been tried.
    const better = found[0] === undefined ? [] : (await this.#findBest(listBetterKinds(found[0]))).found;
    const best = better.length > 0 ? better : found;
    const worse = best[0] === undefined ? [] : await this.#listFallbacks(best[0]);
    if (this.#used !== undefined) return;
    this.#answeredKind = best[0]?.kind;
    this.#hindrance = found.length === 0 ? hindrance : undefined;
    this.#searchCount += 1;
    this.#searchAtMs = this.#after(searches, this.#searchCount);
    if (best[0] === undefined) return;
    this.#lookCount = 0;
    this.#lookAtMs = this.#after(looks, 0);
    this.#setWays(best[0].kind === "mqttPort" && worse.length === 0 ? undefined : [...best, ...worse]);
  }

  /** A firewall may pass a handshake and no more. So if `best` answers for the second time without a link, all ways count. */
  async #listFallbacks(best: LinkWay): Promise<readonly LinkWay[]> {
    const kinds = wayKinds.slice(wayKinds.indexOf(best.kind) + 1);
    if (best.kind !== this.#answeredKind) return this.#ways?.filter(({ kind }) => kinds.includes(kind)) ?? [];
    const results = await Promise.all(kinds.map((kind) => this.#findBest([kind])));
    return results.flatMap(({ found }) => found);
  }

  async #lookForBetter(used: LinkWay): Promise<void> {
    const { found } = await this.#findBest(listBetterKinds(used));
    this.#lookAtMs = this.#after(looks, this.#lookCount++);
    if (found.length === 0 || !isSameWay(used, this.#used)) return;
    const former = this.#ways ?? [used];
    this.#left = used;
    // The first call ends the connection. After the second, the link returns to its former way if the new ones fail.
    this.#setWays(found);
    this.#setWays([...found, ...former]);
  }

  /** Returns the ways of the best kind that answers, among `kinds`. */
  async #findBest(
    kinds: readonly LinkWay["kind"][],
  ): Promise<{ readonly found: readonly LinkWay[]; readonly hindrance?: string | undefined }> {
    const { listWays, probe } = this.#options;
    let hindrance: string | undefined;
    for (const kind of kinds) {
      const ways = listWays().filter((way) => way.kind === kind);
      const results = await Promise.all(ways.map(probe));
      const found = ways.filter((_, index) => results[index]?.answers);
      if (found.length > 0) return { found };
      hindrance = results.find((result) => result.hindrance !== undefined)?.hindrance ?? hindrance;
    }
    return { found: [], hindrance };
  }

  #setWays(ways: readonly LinkWay[] | undefined): void {
    if (ways === undefined && this.#ways === undefined) return;
    this.#ways = ways;
    this.#options.setWays(ways);
  }

  #after(pauses: typeof searches, count: number): number {
    const { clock, isMetered } = this.#options;
    return clock.monotonicMs() + doublingMs(isMetered ? pauses.metered : pauses.usual, count);
  }
}

function listBetterKinds({ kind }: LinkWay): readonly LinkWay["kind"][] {
  return wayKinds.slice(0, wayKinds.indexOf(kind));
}

function noWayFault(hindrance: string): Fault {
  return {
    reason: "NoWayToVoter",
    message: "the board reaches no voter",
    remedy: hindrance,
    condition: "Degraded",
    isSteady: true,
  };
}
