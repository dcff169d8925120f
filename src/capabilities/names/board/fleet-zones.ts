/** The fleet's DNS zones on this board. It takes Services and returns the zones that change. */

import type { Pod } from "#api/kinds/pod.ts";
import type { BoardService, BoardServiceChange } from "#api/services/board-service.ts";
import { type OwnCopies, readOwnCopies, readSiblingGroups } from "#capabilities/compose/contract/siblings.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { sameJson } from "#lib/same-json.ts";
import { isDomainName, serviceRecords, type ZoneRecord } from "./service-records.ts";
import { Zone } from "./zone.ts";

/** Version of the specification that the records follow. */
const schemaVersion = "1.1.0";

export interface FleetZonesOptions {
  /** The cluster domain, such as `cluster.local`. */
  readonly domain: string;
  /** The name server's address for pods, `10.43.0.10`. */
  readonly address: string;
  /** Prefixes of addresses that have reverse names: those of pods and of Services. */
  readonly prefixes: readonly string[];
}

export class FleetZones {
  readonly zones: readonly Zone[];
  readonly #domain: string;
  readonly #recordsOf = new Map<string, readonly ZoneRecord[]>();
  /** The Services whose names depend on the revisions that the board runs. */
  readonly #siblings = new Map<string, BoardService>();
  #copies: OwnCopies = new Map();
  #boardRecords: readonly ZoneRecord[] = [];

  constructor({ domain, address, prefixes }: FleetZonesOptions) {
    const nameServer = `ns.dns.${domain}.`;
    this.#domain = domain;
    this.zones = [`${domain}.`, ...reverseZones(prefixes)].map((name) => new Zone(name, nameServer));
    this.#changeRecords([], [`${nameServer} A ${address}`, `dns-version.${domain}. TXT ${schemaVersion}`]);
  }

  /** Updates the records of the changed Services, and returns the zones that have changed. */
  update({ upserts, removes }: BoardServiceChange): readonly Zone[] {
    const gone: ZoneRecord[] = [];
    const come: ZoneRecord[] = [];
    for (const key of removes) {
      gone.push(...(this.#recordsOf.get(key) ?? []));
      this.#recordsOf.delete(key);
      this.#siblings.delete(key);
    }
    for (const service of upserts) {
      const key = `${service.namespace}/${service.name}`;
      const records = serviceRecords(service, this.#domain, this.#copies);
      if (readSiblingGroups(service).length > 0) this.#siblings.set(key, service);
      else this.#siblings.delete(key);
      gone.push(...(this.#recordsOf.get(key) ?? []));
      come.push(...records);
      this.#recordsOf.set(key, records);
    }
    return this.#changeRecords(gone, come);
  }

  /** Sets the board's own pods, whose revisions decide about the names of siblings. Returns the zones that have changed. */
  setPods(pods: Iterable<Pod>): readonly Zone[] {
    const copies = readOwnCopies(pods);
    if (sameJson([...copies], [...this.#copies])) return [];
    this.#copies = copies;
    return this.update({ upserts: [...this.#siblings.values()], removes: [] });
  }

  /** Sets the boards' records, such as `b2.cluster.local`. Returns the zones that have changed. */
  setBoards(boards: readonly { readonly node: string; readonly address: string }[]): readonly Zone[] {
    const before = this.#boardRecords;
    this.#boardRecords = boards
      .filter(
        ({ node, address }) =>
          isDomainName(node) && !/(^|\.)(svc|pod|dns)$/.test(node) && parseAddress(address) !== undefined,
      )
      .map(({ node, address }) => `${node}.${this.#domain}. A ${address}`);
    return this.#changeRecords(before, this.#boardRecords);
  }

  /** Removes and adds records, and returns the changed zones. Records outside every zone are ignored. */
  #changeRecords(gone: readonly ZoneRecord[], come: readonly ZoneRecord[]): readonly Zone[] {
    return this.zones.filter((zone) => {
      const isInside = (record: ZoneRecord) => record.slice(0, record.indexOf(" ")).endsWith(`.${zone.name}`);
      return zone.change(gone.filter(isInside), come.filter(isInside));
    });
  }
}

const bitsPerLabel = 8;

/**
 * Returns the reverse DNS zones of IP prefixes: `10.42.0.0/16` gives `42.10.in-addr.arpa.`. A prefix that ends inside
 * an octet gives one zone for each value of that octet.
 */
export function reverseZones(prefixes: readonly string[]): readonly string[] {
  const zones = prefixes.flatMap((prefix) => {
    const [network = "", length = "32"] = prefix.split("/");
    const labels = Math.max(1, Math.ceil(Number(length) / bitsPerLabel));
    const parts = network.split(".").slice(0, labels).map(Number);
    const last = parts.pop() ?? 0;
    const count = 2 ** (labels * bitsPerLabel - Number(length));
    return Array.from({ length: count }, (_, offset) => [...parts, last + offset].reverse().join("."));
  });
  return Array.from(new Set(zones), (labels) => `${labels}.in-addr.arpa.`);
}
