/** Answers the DNS queries of the board's name server: zone transfers, and names that are made of pod addresses. */
import type { ZoneRecord } from "./service-records.ts";
import type { Zone } from "./zone.ts";

export interface DnsQuery {
  /** The queried name, in any letter case and without the final dot. */
  readonly name: string;
  readonly type: string;
  /** For an incremental transfer, the serial number that the requesting server has. */
  readonly serial: number | undefined;
}

export interface DnsAnswer {
  readonly status: "found" | "noSuchName" | "refused";
  readonly records: readonly ZoneRecord[];
  readonly ttlSeconds: number;
}

/** How long programs may cache a name of the fleet. The name server itself caches none. */
const nameTtlSeconds = 5;
/** The TTL of a name that contains its own address. It is long, because such a record never changes. */
const podNameTtlSeconds = 86_400;

export function answerQuery(question: DnsQuery, zones: readonly Zone[], domain: string): DnsAnswer {
  const name = `${question.name.toLowerCase()}.`;
  const zone = zones.find((each) => each.name === name);
  const found = (records: readonly ZoneRecord[], ttlSeconds = nameTtlSeconds) =>
    ({ status: "found", records, ttlSeconds }) as const;
  if (zone !== undefined) {
    switch (question.type) {
      case "SOA":
        return found([zone.startOfAuthority()]);
      case "AXFR":
        return found(zone.transfer());
      case "IXFR":
        return found(zone.transfer(question.serial));
    }
  } else if (`.${name}`.endsWith(`.${podZone(domain)}`)) {
    const records = podRecords(name, domain);
    if (records === undefined) return { status: "noSuchName", records: [], ttlSeconds: podNameTtlSeconds };
    return found(question.type === "A" ? records : [], podNameTtlSeconds);
  }
  return { status: "refused", records: [], ttlSeconds: 0 };
}

/** The zone of names that contain an address (`10-42-1-7.default.pod.cluster.local`), with its final dot. */
export function podZone(domain: string): string {
  return `pod.${domain}.`;
}

/**
 * The records of a name in that zone, in lower case with its final dot; undefined if the name does not exist. The
 * specification defines a name for every address in every namespace, so they are computed on request.
 */
function podRecords(name: string, domain: string): readonly ZoneRecord[] | undefined {
  const zone = podZone(domain);
  const labels = name === zone ? [] : name.slice(0, -zone.length - 1).split(".");
  // `pod.<domain>` and `<namespace>.pod.<domain>` exist, but have no records of their own.
  if (labels.length < 2) return [];
  const octets = labels[0]?.split("-") ?? [];
  const isAddress =
    octets.length === 4 && octets.every((octet) => /^(0|[1-9]\d{0,2})$/.test(octet) && Number(octet) < 256);
  return isAddress && labels.length === 2 ? [`${name} A ${octets.join(".")}`] : undefined;
}
