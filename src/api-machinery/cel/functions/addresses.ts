/** IP addresses and ranges in expressions: `cidr("10.0.0.0/8").containsIP("10.1.2.3")`. */

import type { Environment } from "@marcbachmann/cel-js";
import ipaddr from "ipaddr.js";
import { isIpAddress } from "#api/validation/network.ts";

const sync = { async: false } as const;
const addressName = "net.IP";
const rangeName = "net.CIDR";

class CelAddress {
  readonly ip: ipaddr.IPv4 | ipaddr.IPv6;

  constructor(ip: ipaddr.IPv4 | ipaddr.IPv6) {
    this.ip = ip;
  }

  toString(): string {
    return this.ip.toString();
  }
}

class CelRange {
  readonly address: CelAddress;
  readonly length: number;

  constructor(address: CelAddress, length: number) {
    this.address = address;
    this.length = length;
  }

  toString(): string {
    return `${this.address}/${this.length}`;
  }
}

export function addAddressFunctions(environment: Environment): void {
  const add = (signature: string, handler: (...values: never[]) => unknown) =>
    environment.registerFunction(
      signature.replaceAll("IP_", addressName).replaceAll("CIDR_", rangeName),
      handler,
      sync,
    );
  const known = (text: string) => {
    const address = parseAddress(text);
    if (address === undefined)
      throw new Error(`IP Address ${JSON.stringify(text)} parse error during conversion from string`);
    return address;
  };
  const knownRange = (text: string) => {
    const range = parseRange(text);
    if (range === undefined)
      throw new Error(`network address parse error during conversion from string: ${JSON.stringify(text)}`);
    return range;
  };
  environment.registerType(addressName, CelAddress).registerType(rangeName, CelRange);
  environment.registerOperator(
    `${addressName} == ${addressName}`,
    (one: CelAddress, other: CelAddress) => `${one}` === `${other}`,
  );
  environment.registerOperator(
    `${rangeName} == ${rangeName}`,
    (one: CelRange, other: CelRange) => `${one}` === `${other}`,
  );
  add("ip(string): IP_", known);
  add("isIP(string): bool", (text: string) => parseAddress(text) !== undefined);
  add("string(IP_): string", String);
  add("IP_.family(): int", ({ ip }: CelAddress) => (ip.kind() === "ipv4" ? 4n : 6n));
  const isWithin = (...ranges: string[]) => {
    const parsed = ranges.map(knownRange);
    return (address: CelAddress) => parsed.some((range) => contains(range, address));
  };
  const isLoopback = isWithin("127.0.0.0/8", "::1/128");
  const isMulticast = isWithin("224.0.0.0/4", "ff00::/8");
  const isLinkLocal = isWithin("169.254.0.0/16", "fe80::/10");
  const isNowhere = isWithin("255.255.255.255/32", "0.0.0.0/32", "::/128");
  add("IP_.isUnspecified(): bool", isWithin("0.0.0.0/32", "::/128"));
  add("IP_.isLoopback(): bool", isLoopback);
  add("IP_.isLinkLocalMulticast(): bool", isWithin("224.0.0.0/24", "ff02::/16"));
  add("IP_.isLinkLocalUnicast(): bool", isLinkLocal);
  add(
    "IP_.isGlobalUnicast(): bool",
    (address: CelAddress) => ![isLoopback, isMulticast, isLinkLocal, isNowhere].some((holds) => holds(address)),
  );
  add("cidr(string): CIDR_", knownRange);
  add("isCIDR(string): bool", (text: string) => parseRange(text) !== undefined);
  add("string(CIDR_): string", String);
  add("CIDR_.ip(): IP_", ({ address }: CelRange) => address);
  add("CIDR_.prefixLength(): int", ({ length }: CelRange) => BigInt(length));
  add("CIDR_.masked(): CIDR_", clearHostBits);
  add("CIDR_.containsIP(IP_): bool", contains);
  add("CIDR_.containsIP(string): bool", (range: CelRange, text: string) => contains(range, known(text)));
  const covers = (range: CelRange, other: CelRange) => other.length >= range.length && contains(range, other.address);
  add("CIDR_.containsCIDR(CIDR_): bool", covers);
  add("CIDR_.containsCIDR(string): bool", (range: CelRange, text: string) => covers(range, knownRange(text)));
}

/** As in Kubernetes, an IPv6 address may not end in an IPv4 address. */
function parseAddress(text: string): CelAddress | undefined {
  return isIpAddress(text) && !/:.*\./u.test(text) ? new CelAddress(ipaddr.parse(text)) : undefined;
}

function parseRange(text: string): CelRange | undefined {
  const [, address = "", length = ""] = /^([^/]+)\/(\d{1,3})$/u.exec(text) ?? [];
  const parsed = parseAddress(address);
  return parsed !== undefined && ipaddr.isValidCIDR(text) ? new CelRange(parsed, Number(length)) : undefined;
}

function clearHostBits(range: CelRange): CelRange {
  const family = range.address.ip.kind() === "ipv4" ? ipaddr.IPv4 : ipaddr.IPv6;
  return new CelRange(new CelAddress(family.networkAddressFromCIDR(`${range}`)), range.length);
}

function contains({ address, length }: CelRange, { ip }: CelAddress): boolean {
  return ip.kind() === address.ip.kind() && ip.match(address.ip, length);
}
