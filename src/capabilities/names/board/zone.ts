/**
 * One zone with its latest changes. A name server with an earlier version gets the changes since then (RFC 1995); any
 * other gets the whole zone (RFC 5936).
 */
import type { ZoneRecord } from "./service-records.ts";

interface Change {
  /** The serial number before the change; the change increases it by one. */
  readonly serial: number;
  readonly removes: readonly ZoneRecord[];
  readonly adds: readonly ZoneRecord[];
}

/** How many changes are kept for incremental transfers. A name server that is further behind gets the whole zone. */
const changesMax = 100;
const refreshSeconds = 86_400;
const retrySeconds = 60;
/** The zone's SOA expiry time. It is the maximum, so that unbound keeps answering while this process is down. */
const expireSeconds = 2 ** 31 - 1;
/** How long programs may cache that a name does not exist. */
const missingTtlSeconds = 5;

export class Zone {
  /** The zone's name with its final dot, such as `cluster.local.` */
  readonly name: string;
  readonly #nameServer: string;
  /** How many Services have each record. Two Services may have the same endpoint. */
  readonly #counts = new Map<ZoneRecord, number>();
  #changes: Change[] = [];
  #serial = 1;

  constructor(name: string, nameServer: string) {
    this.name = name;
    this.#nameServer = nameServer;
  }

  get serial(): number {
    return this.#serial;
  }

  get records(): Iterable<ZoneRecord> {
    return this.#counts.keys();
  }

  /** Removes and adds records. Returns whether the zone has changed. */
  change(removes: readonly ZoneRecord[], adds: readonly ZoneRecord[]): boolean {
    const before = new Map<ZoneRecord, boolean>();
    const count = (record: ZoneRecord, step: 1 | -1) => {
      const now = this.#counts.get(record) ?? 0;
      if (!before.has(record)) before.set(record, now > 0);
      if (now + step > 0) this.#counts.set(record, now + step);
      else this.#counts.delete(record);
    };
    for (const record of adds) count(record, 1);
    for (const record of removes) count(record, -1);
    const turned = Array.from(before).filter(([record, was]) => this.#counts.has(record) !== was);
    if (turned.length === 0) return false;
    this.#changes.push({
      serial: this.#serial,
      removes: turned.filter(([, was]) => was).map(([record]) => record),
      adds: turned.filter(([, was]) => !was).map(([record]) => record),
    });
    this.#changes = this.#changes.slice(-changesMax);
    this.#serial += 1;
    return true;
  }

  /** Raises the serial number above the one that a name server got from an earlier process, to force a full transfer. */
  raiseSerialAbove(serial: number): void {
    this.#changes = [];
    this.#serial = Math.max(serial, this.#serial) + 1;
  }

  startOfAuthority(serial = this.#serial): ZoneRecord {
    const times = [refreshSeconds, retrySeconds, expireSeconds, missingTtlSeconds].join(" ");
    return `${this.name} SOA ${this.#nameServer} hostmaster.${this.#nameServer} ${serial} ${times}`;
  }

  /** The records of a transfer, in order. `since` is the serial number that the name server has. */
  transfer(since?: number): readonly ZoneRecord[] {
    const now = this.startOfAuthority();
    if (since === this.#serial) return [now];
    const start = this.#changes.findIndex(({ serial }) => serial === since);
    if (start === -1) return [now, `${this.name} NS ${this.#nameServer}`, ...this.records, now];
    const steps = this.#changes
      .slice(start)
      .flatMap(({ serial, removes, adds }) => [
        this.startOfAuthority(serial),
        ...removes,
        this.startOfAuthority(serial + 1),
        ...adds,
      ]);
    return [now, ...steps, now];
  }
}
