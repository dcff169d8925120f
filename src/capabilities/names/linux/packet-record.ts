import type { Answer } from "dns-packet";
import type { ZoneRecord } from "../board/service-records.ts";

/** Converts a record for the packet library. Throws for a type that the fleet's zones do not use. */
export function toPacketRecord(record: ZoneRecord, ttl: number): Answer {
  const [dotted = "", type, ...data] = record.split(" ");
  const name = dotted.slice(0, -1);
  const text = data[0] ?? "";
  const target = text.slice(0, -1);
  const numbers = data.map(Number);
  switch (type) {
    case "A":
    case "TXT":
      return { name, type, ttl, data: text };
    case "CNAME":
    case "NS":
    case "PTR":
      return { name, type, ttl, data: target };
    case "SRV": {
      const [priority, weight, port = 0] = numbers;
      return { name, type, ttl, data: { priority, weight, port, target: data[3]?.slice(0, -1) ?? "" } };
    }
    case "SOA": {
      const [, , serial, refresh, retry, expire, minimum] = numbers;
      const rname = data[1]?.slice(0, -1) ?? "";
      return { name, type, ttl, data: { mname: target, rname, serial, refresh, retry, expire, minimum } };
    }
    default:
      throw new Error(`unsupported type of DNS record: ${type}`);
  }
}
