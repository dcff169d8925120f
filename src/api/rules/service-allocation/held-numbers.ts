/** The cluster IPs and node ports that Services use, read from the Services themselves. */
import { parseAddress } from "#lib/ipv4.ts";
import type { Service } from "../../kinds/service.ts";
import { needsAddress, usesNodePorts } from "../../kinds/service-needs.ts";

export interface Numbers {
  /** IPv4 addresses as numbers. */
  readonly addresses: ReadonlySet<number>;
  /** Node ports, regardless of protocol. */
  readonly ports: ReadonlySet<number>;
}

export const noNumbers: Numbers = { addresses: new Set(), ports: new Set() };

/** Returns the cluster IPs and node ports that a Service uses. */
export function usedAddressesAndPorts({ spec }: Service): Numbers {
  const addresses = needsAddress(spec) ? (spec.clusterIPs ?? []).map(parseAddress) : [];
  const ports = usesNodePorts(spec)
    ? [...(spec.ports ?? []).map(({ nodePort }) => nodePort), spec.healthCheckNodePort]
    : [];
  return { addresses: new Set(addresses.filter(isAssigned)), ports: new Set(ports.filter(isAssigned)) };
}

function isAssigned(value: number | undefined): value is number {
  return value !== undefined && value !== 0;
}

/** Answers whether an address or a port is in use. */
export interface NumbersInUse {
  hasAddress(address: number): boolean;
  hasPort(port: number): boolean;
}

/**
 * Counts the users of each cluster IP and node port. Services written before allocation existed may share one, which
 * becomes free when the last of them releases it.
 */
export class HeldNumbers implements NumbersInUse {
  readonly #byService = new Map<string, Numbers>();
  readonly #addresses = new Map<number, number>();
  readonly #ports = new Map<number, number>();

  /** Records the addresses and ports of the Service `key`, replacing its earlier ones. */
  put(key: string, service: Service): void {
    this.delete(key);
    const numbers = usedAddressesAndPorts(service);
    this.#byService.set(key, numbers);
    for (const address of numbers.addresses) adjustCount(this.#addresses, address, 1);
    for (const port of numbers.ports) adjustCount(this.#ports, port, 1);
  }

  delete(key: string): void {
    const { addresses, ports } = this.#byService.get(key) ?? noNumbers;
    this.#byService.delete(key);
    for (const address of addresses) adjustCount(this.#addresses, address, -1);
    for (const port of ports) adjustCount(this.#ports, port, -1);
  }

  hasAddress(address: number): boolean {
    return this.#addresses.has(address);
  }

  hasPort(port: number): boolean {
    return this.#ports.has(port);
  }
}

function adjustCount(holders: Map<number, number>, number: number, change: number): void {
  const count = (holders.get(number) ?? 0) + change;
  if (count > 0) holders.set(number, count);
  else holders.delete(number);
}
