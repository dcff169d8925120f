/** Parses, formats and compares IPv4 addresses and prefixes. */
import ipaddr from "ipaddr.js";
import { privateIpv4Networks } from "./private-networks.ts";

export interface Prefix {
  /** The first address, as an unsigned 32-bit number. */
  readonly base: number;
  /** The prefix length, 0 to 32. */
  readonly bits: number;
}

/** Reads `10.42.1.7`; undefined for anything else, leading zeros included. */
export function parseAddress(text: string): number | undefined {
  if (!ipaddr.IPv4.isValidFourPartDecimal(text)) return undefined;
  return ipaddr.IPv4.parse(text).octets.reduce((address, octet) => address * 256 + octet);
}

/** Reads `10.42.1.0/24`; undefined unless all bits after the prefix are zero. */
export function parsePrefix(text: string): Prefix | undefined {
  const network = parseNetwork(text);
  return network !== undefined && formatPrefix(network) === text ? network : undefined;
}

/** Reads `10.1.2.3/8` as `10.0.0.0/8`, as Kubernetes does; undefined for anything but IPv4. */
export function parseNetwork(text: string): Prefix | undefined {
  const [address = "", length = "", ...rest] = text.trim().split("/");
  const base = parseAddress(address);
  const bits = Number(length);
  if (base === undefined || rest.length > 0 || !/^\d{1,2}$/.test(length) || bits > 32) return undefined;
  return { base: base - (base % addressCount(bits)), bits };
}

/** Writes an address as `10.42.1.7`. */
export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".");
}

/** Writes a prefix as `10.42.1.0/24`. */
export function formatPrefix({ base, bits }: Prefix): string {
  return `${formatAddress(base)}/${bits}`;
}

/** Whether every address of `inner` is one of `outer`. */
export function contains(outer: Prefix, inner: Prefix): boolean {
  return inner.bits >= outer.bits && inner.base - (inner.base % addressCount(outer.bits)) === outer.base;
}

/** Whether `address`, such as `10.42.1.7`, is within the prefix. False if it is not an IPv4 address. */
export function includesAddress(prefix: Prefix, address: string): boolean {
  const base = parseAddress(address);
  return base !== undefined && contains(prefix, { base, bits: 32 });
}

/** Whether the two prefixes share an address. */
export function overlaps(one: Prefix, other: Prefix): boolean {
  return contains(one, other) || contains(other, one);
}

/** Private addresses (RFC 1918) and the shared address space of providers (RFC 6598). */
const privatePrefixes = privateIpv4Networks.flatMap((text) => parsePrefix(text) ?? []);

/** Whether an address is private, that is, unreachable from the internet. */
export function isPrivate(text: string): boolean {
  return privatePrefixes.some((prefix) => includesAddress(prefix, text));
}

/** The address at `index` within a prefix, from 0. */
export function addressAt(prefix: Prefix, index: number): string {
  return formatAddress(prefix.base + index);
}

function addressCount(bits: number): number {
  return 2 ** (32 - bits);
}
