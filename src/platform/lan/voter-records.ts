/**
 * Encodes the messages with which boards find voters on a LAN after address changes: multicast DNS (RFC 6762) with
 * Bramble's own service type (RFC 6763). They reveal only a hash of the fleet's identity, and the voters' addresses.
 */
import { createHash, X509Certificate } from "node:crypto";
import { type Answer, AUTHORITATIVE_ANSWER, type DecodedPacket, decode, encode } from "dns-packet";
import { isPrivate, parseAddress } from "#lib/ipv4.ts";

const serviceType = "_bramble._tcp.local";
/** The TTL in seconds that RFC 6762 §10 recommends for address records. */
const ttl = 120;
/** The most voters that are read from one packet; more than a fleet has. */
const answersMax = 8;

/** Identifies a fleet. Both fields are needed: two fleets may share a name, and a copied fleet has the same CA. */
export interface FleetKey {
  readonly fleet: string;
  readonly caPem: string;
}

/** Returns the mDNS service name of the fleet's voters. */
export function mdnsServiceName({ fleet, caPem }: FleetKey): string {
  const digest = createHash("sha256").update(`bramble ${fleet} on its LAN\n`).update(new X509Certificate(caPem).raw);
  return `_${digest.digest("hex").slice(0, 32)}._sub.${serviceType}`;
}

export function encodeQuestion(service: string): Buffer {
  return encode({ type: "query", questions: [{ name: service, type: "PTR" }] });
}

/** Encodes an mDNS answer. `voter` is the address of the voter's control broker, such as `192.168.1.11:8883`. */
export function encodeAnswer(service: string, voter: string): Buffer {
  const [address = "", port = ""] = voter.split(":");
  // The name is made from the address, so it is unique on the LAN and needs no check for conflicts.
  const name = `${address.replaceAll(".", "-")}-${port}`;
  const instance = `${name}.${serviceType}`;
  const target = `${name}.local`;
  return encode({
    type: "response",
    flags: AUTHORITATIVE_ANSWER,
    answers: [{ name: service, type: "PTR", ttl, data: instance }],
    additionals: [
      { name: instance, type: "SRV", ttl, flush: true, data: { priority: 0, weight: 0, port: Number(port), target } },
      { name: instance, type: "TXT", ttl, flush: true, data: "" },
      { name: target, type: "A", ttl, flush: true, data: address },
    ],
  });
}

export type Heard =
  | { readonly kind: "question" }
  /** An mDNS answer, with control broker addresses such as `192.168.1.11:8883`. */
  | { readonly kind: "answer"; readonly voters: readonly string[] };

/** Parses an mDNS packet. Returns undefined for packets of other programs and other fleets. */
export function readPacket(service: string, packet: Buffer, sender: string): Heard | undefined {
  const [label = ""] = service.split(".");
  // Most packets on a LAN are from other programs and need no further parsing.
  if (!packet.includes(label)) return undefined;
  const { type, questions = [], answers = [], additionals = [] } = decodeOrEmpty(packet);
  if (type === "query") return questions.some(({ name }) => name === service) ? { kind: "question" } : undefined;
  const records = [...answers, ...additionals];
  const voters = answers
    .flatMap((answer) =>
      answer.type === "PTR" && answer.name === service ? resolveInstance(answer.data, records) : [],
    )
    .filter(([address]) => address === sender || isPrivate(address))
    .map(([address, port]) => `${address}:${port}`);
  return { kind: "answer", voters: voters.slice(0, answersMax) };
}

function resolveInstance(instance: string, records: readonly Answer[]): (readonly [string, number])[] {
  return records.flatMap((service) => {
    if (service.type !== "SRV" || service.name !== instance) return [];
    const { port, target } = service.data;
    return records.flatMap((host) =>
      host.type === "A" && host.name === target && parseAddress(host.data) !== undefined && port > 0
        ? [[host.data, port] as const]
        : [],
    );
  });
}

function decodeOrEmpty(packet: Buffer): Partial<DecodedPacket> {
  try {
    return decode(packet);
  } catch {
    return {};
  }
}
