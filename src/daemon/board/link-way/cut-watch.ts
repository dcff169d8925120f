/** Notices a proxy that limits the time of connections: they then all end at about the same age, which other losses do not. */
import type { LinkWay } from "#api/link-way.ts";
import type { Clock } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";

const cutsMin = 3;
/** The greatest ratio between ages that count as the same. */
const spreadMax = 1.25;

export class CutWatch {
  readonly #clock: Clock;
  #proxy: string | undefined;
  #sinceMs: number | undefined;
  #agesMs: readonly number[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call it with the way of each new connection, and with undefined after each loss. */
  recordConnection(way: LinkWay | undefined): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#sinceMs !== undefined) this.#agesMs = [...this.#agesMs, nowMs - this.#sinceMs].slice(-cutsMin);
    this.#sinceMs = way === undefined ? undefined : nowMs;
    if (way === undefined || way.proxy === this.#proxy) return;
    this.#proxy = way.proxy;
    this.#agesMs = [];
  }

  get fault(): Fault | undefined {
    if (!this.#isCutting()) return undefined;
    return {
      reason: "ProxyCutsConnections",
      message: `the proxy ${this.#proxy} seems to cut every connection after the same time. The board connects again, but logs and shells end each time`,
      remedy: "have the proxy's time limit raised for the fleet's address: client_lifetime in Squid",
      condition: "Degraded",
      isSteady: true,
    };
  }

  /** When the present connection will have disproved the fault; infinite if there is none. */
  get faultEndsAtMs(): number {
    return this.#isCutting() ? this.#disprovedAtMs() : Number.POSITIVE_INFINITY;
  }

  #isCutting(): boolean {
    const ages = this.#agesMs;
    const areAlike = ages.length === cutsMin && Math.max(...ages) <= spreadMax * Math.min(...ages);
    return this.#proxy !== undefined && areAlike && this.#clock.monotonicMs() < this.#disprovedAtMs();
  }

  #disprovedAtMs(): number {
    return (this.#sinceMs ?? Number.POSITIVE_INFINITY) + 2 * Math.max(...this.#agesMs);
  }
}
